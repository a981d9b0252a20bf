---
minor_changes:
  - etcd role - the plan shows every change of authentication, users, permissions and passwords, and warns if
    authentication is turned off or a user gains access to all keys. Users that cannot be read are announced as
    "set if different".
  - etcd role - users are read in the first member's observation, so a run without changes is one remote task per host.
    The task that manages users only runs if the plan changes something, and only checks the users that change.
  - server_info - add the options ``users`` and ``users_endpoints``, and the return value ``server.accounts``.
  - auth - when it enables authentication, the module no longer tests the passwords of the users that it has just
    created.
