---
minor_changes:
  - kv - add the option ``data``, which writes the differing keys of a dictionary in few transactions.
  - kv - add ``force=false``, which only creates missing keys, and ``cas``, which fails unless the key has a given
    revision. Both are atomic.
  - kv - warn if a write detaches a key from its lease, or stores a missing value as the text ``null``.
  - kv - accept Base64 with line breaks.
  - member - promote and remove a member by its unique ``name``.
  - member - in check mode, warn that etcd may reject a new member while a voter is not healthy.
bugfixes:
  - auth, role, etcd role - grant the right keys for ranges that are copied from ``etcdctl role get``.
    ``[/m, <open ended>`` granted a single key with that name, and ``[/app/, /app0) (prefix /app/)`` also granted
    ``/app0``. The next run corrects such permissions.
  - auth, role, etcd role - fail if a permission opens a range without closing it, as happens when Ansible splits the
    single string ``[/a, /c)`` at its comma. The parts were granted as single keys. A single key that begins with ``[``
    is now also rejected if it contains a comma or no ``]``.
  - role - return ``*`` instead of ``[, )`` for the built-in permission of the role ``root``, and no longer report a
    change in every run of a task that lists this permission.
  - auth - show ``roles`` in the diff of an existing user whose roles change. The diff hid revoked roles.
  - auth, user - report a password of more than 72 bytes as rejected, instead of reporting the server as unavailable.
  - kv - if another client writes a different value during the task, ``previous`` and ``existed`` describe the key that
    the module has overwritten, instead of the key that it has read first.
  - kv_info, kv lookup - recommend the format ``text`` instead of ``base64`` for text that is not valid JSON.
  - member - fail with ``state=absent`` if ``name``, ``id`` and ``peer_urls`` match different members. The module
    removed the member with that ID or these URLs.
  - member - fail with ``state=absent`` if ``peer_urls`` have the host of the member with that ``name``, but another
    scheme or port. The task succeeded, and the member stayed. In other cases, warn if a member with that name stays, or
    if the selected member has another name.
  - member - return ``initial_cluster`` instead of failing if a task that has added a second voter to etcd before 3.5.20
    is repeated before that voter starts. This requires that authentication is disabled.
  - endpoints and scrape_targets filters - use the client URLs that the inventory plugin ``members`` has found, unless
    ``etcd_address`` or ``etcd_settings`` determine the URLs. ``endpoints`` failed for such hosts. ``scrape_targets``
    returned the host of the peer URL, and took the port and the scheme from variables or their defaults.
