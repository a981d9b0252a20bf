---
security_fixes:
  - >-
    The controller accepts only documented keys from a host. Before, a compromised host could make the controller send
    it any file, include any file of tasks, or write a file of its choice.
  - >-
    The roles fail if a host's facts replace one of their variables, unless ``set_fact`` has set it in the same run.
  - >-
    adopt - a setting with braces is never written as a template.
  - >-
    Control characters from etcd's clients are escaped in messages, warnings and diffs.
  - >-
    Copies of snapshots on the controller are private while they are fetched, and a ``.gitignore`` keeps them out of
    git.
  - >-
    The password in the URL of a mirror is no longer in results, or in the log of a host.
  - >-
    release - warn if an archive has no pinned checksum, and do not follow a redirect from ``https`` to ``http``.
