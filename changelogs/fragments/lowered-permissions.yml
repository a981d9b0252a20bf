---
security_fixes:
  - >-
    role, auth, etcd role - lowering a permission now takes the previous access away if another permission of the role
    begins with the same key, such as ``/app`` and ``/app*``. Before, the task succeeded, but users kept their access.
    The next run that lists the role's permissions repairs the role, and ``auth_info`` shows the access that etcd really
    grants. While such a permission is lowered, requests for its keys can fail for a moment.
bugfixes:
  - auth_info - while authentication is disabled, no longer cause requests that etcd's alerts count as failed.
