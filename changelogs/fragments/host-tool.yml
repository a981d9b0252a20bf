---
minor_changes:
  - ansible-core 2.22 and the strategy ``mitogen_linear`` are supported.
  - >-
    ``etcd-away``, fencing, scheduled snapshots and WAL archiving run in one host tool, ``/opt/etcd/quorum-etcd.pyz``.
    It replaces the programs of earlier versions without a restart of etcd or a gap in the WAL archive.
  - backup_schedule - add the options ``release_dir`` and ``owner``.
  - Modules that connect to etcd document the option ``new_password``.
security_fixes:
  - >-
    Modules run through Ansible's own module execution. Before, registered results contained passwords with
    ansible-core 2.22, root ran ``/etc/etcd/away`` whoever owned it, Python files in the home directory of the
    connecting user ran as root, and a host could add hosts to the inventory.
bugfixes:
  - A module that ends without a result is not run again, and ``no_target_syslog`` is obeyed.
  - >-
    ``--tags`` works with a tag on the role, the play or the import of ``quorum.etcd.site``.
  - ansible-core 2.15 on Python 3.9 reports that it is too old, instead of failing with a traceback.
  - With ansible-core 2.16 and 2.17, the role uses pipelining unless it is turned off, as with later versions.
  - Backups of a cluster with authentication no longer fail while a member is down, or if it has standby members.
