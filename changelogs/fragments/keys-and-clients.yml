---
breaking_changes:
  - restore playbook, etcd role - ``etcd_restore_keys_overwrite`` has no default any more. If keys have a different
    value than in the backup, the run lists them and changes nothing. Set the variable to ``false`` to keep the current
    values, or to ``true`` to keep the previous behavior.
  - restore_keys - ``overwrite`` has no default any more, and the module fails without a change if keys have a different
    value than in the snapshot. Set the option to ``true`` to keep the previous behavior.
  - restore playbook, restore_keys - keys whose lease has ended, such as released locks, are listed and left out. To
    restore them without a lease as before, set ``etcd_restore_keys_expired`` or the option ``expired`` to ``true``.
    A deleted key whose lease still exists is restored with that lease.
  - kv - a write keeps the lease of an existing key, instead of making the key permanent with a warning. To make a key
    permanent, delete it before you write it.
  - member, etcd role - adding a second voter to a cluster older than etcd 3.5.20 is refused, because the cluster has no
    quorum until the new member starts. Upgrade etcd first, or set ``allow_downtime`` or ``etcd_allow_downtime`` to
    ``true`` to keep the previous behavior.
  - etcd role - a bootstrap with ``etcd_discovery_user`` is refused, because etcd logs ``etcd_discovery_password``. Use
    ``etcd_discovery_client_cert``, or set ``etcd_discovery_allow_logged_password`` to ``true`` to keep the previous
    behavior. Existing clusters are not affected.
  - modules with ``endpoints``, kv lookup, members inventory - a task without ``login_user`` fails if ``ETCDCTL_USER``
    contains a colon and ``ETCDCTL_PASSWORD`` has another password. To keep a name with a colon, pass it in
    ``login_user``.
  - etcd role - ``etcd_tls_names`` may have 32 KiB of names in total, or about 1,000 names. Replace longer lists with
    wildcard names.
  - kv, kv_info, kv lookup - ``kv`` refuses a key with a value above 32 MiB. JSON values may be nested 100 levels deep;
    read and write deeper values as text.
  - dnsmasq role - a string in ``dnsmasq_records`` is split at its line breaks, because records contain commas. To keep
    several options that commas have separated, write them as a list.
  - etcd role, backup_schedule - scheduled backups refuse an environment variable such as ``$USER`` in
    ``etcd_backup_dir`` or ``path``. The schedule took it literally, whereas the playbooks expanded it. Choose a path
    without the variable, and move the snapshots there.
bugfixes:
  - dnsmasq role - ``dnsmasq_config`` may contain spaces, quotes and ``%``. A relative path or an environment variable,
    with which the service could not start, is refused.
  - etcd role - a colon in ``etcd_data_dir`` no longer makes the creation of the service user fail, or causes a
    false ``start-blocked``.
  - etcd role - a member's certificate above 32 KiB is no longer reported as missing, and replaced in every run.
  - etcd role - a variable that is given as a string with thousands of nested brackets causes an error instead of a
    traceback.
  - modules with ``endpoints``, kv lookup, members inventory - a reply above 128 MiB, or with deeply nested JSON, causes
    an error that names the endpoint, instead of exhausting the memory or asking for a bug report.
  - status, site - a unit that another unit names, as in ``After=etcd.service``, is no longer reported as
    ``unit-disabled`` after the first run.
  - server_info, status, backup, adopt - a quota in another notation, such as ``8e9`` in a configuration file or
    ``0x200000000`` in a flag, no longer ends the run. A quota that cannot be read counts as unknown.
  - etcd role - a relative path in the ``etcdctl`` of a container no longer refers to the member's data directory.
security_fixes:
  - kv - ``value`` and ``data`` no longer appear in the host's journal, or in the output with ``-vvv``. Change the
    secrets that tasks without ``no_log`` have written, if others can read these logs.
  - modules with ``endpoints``, kv lookup, members inventory - a password in ``ETCDCTL_USER`` no longer appears in logs
    as a part of the user name if ``ETCDCTL_PASSWORD`` has another password.
  - snapshot, restore_keys - if a task names HTTP on loopback and then HTTPS, etcdctl no longer sends the login to HTTP
    URLs on the network that members advertise.
