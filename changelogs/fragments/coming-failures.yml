---
minor_changes:
  - >-
    status, site - add the findings ``database-nearly-full``, ``member-data-differs``, ``member-crashing``,
    ``unit-disabled`` and ``backup-login-rejected``, each of which fails ``etcd_status_fail``.
  - site - the plan of a new cluster has a note if ``etcd_settings`` lacks ``auto-compaction-retention``.
  - site - the summary of a run without changes names the findings, instead of saying that nothing is left to do.
  - monitoring - add the alert ``etcdMemberCrashing``. Update your copy of ``etcd.rules.yml``.
  - >-
    backup, snapshot - if two snapshots of a large database differ, the other voters are compared too. The snapshot is
    kept if most of the compared members agree with it.
bugfixes:
  - backup, snapshot - name the login if etcd rejects the user, or requires a user.
  - >-
    backup, defragment and usage playbooks, restore of keys - a wrong ``etcd_auth_password`` is refused as
    ``members-not-observable``, with the login as its remedy. The refusal ``no-healthy-member`` used to advise starting
    or restoring the cluster.
  - defragment playbook - also defragment a database that only its unused space keeps at 80 % of the quota or more.
  - status - a server in a restart loop is no longer described as waiting for its start, and its error is shown.
  - status - a snapshot that a member has contradicted is no longer described as not compared with the members.
  - >-
    status, monitoring, modules, documentation - the advice for the alarm ``CORRUPT`` includes stopping the member and
    moving its data aside, without which ``etcd_replace_members`` keeps the member.
