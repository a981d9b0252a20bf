---
minor_changes:
  - etcd role - give the number to write for a value such as ``5s`` or ``8GiB`` in a setting or a timeout that takes a
    plain number, and warn about settings that are implausibly small for their unit.
  - etcd role - warn if a container has no writable mount for a file in ``log-outputs``. With log rotation, the whole
    log was lost silently.
  - site playbook - refuse a container engine that the unit cannot use, such as Docker's snap, as
    ``engine-unsupported``. The run pulled the image, and then failed to start the member.
bugfixes:
  - site, status, defragment and restore playbooks - do not advise stopping or replacing single members if a majority
    has lost, unreadable or corrupt data. After the WAL files of all members were deleted, the advice led to
    ``destroy``, although a backup and a restore keep all keys.
  - restore playbook - name the newest backup if ``etcd_restore=survivors`` finds no data, and name the hosts that
    could not be searched. The refusal denied snapshots for which the run had not looked.
  - server and server_info modules - read etcd's log from the file in ``log-outputs`` if the journal does not get it.
    A failed start had no cause. The log of a Procfile member is now also read in the formats other than JSON.
  - etcd role - omit ``no-new-privileges`` for Podman if AppArmor has a profile for ``crun``, because the combination
    denies network sockets on Ubuntu 24.04. Running members are not restarted.
  - srv_info, resolv_conf and dnsmasq modules - name the Python interpreter that lacks dnspython. On RHEL 8, the advised
    package is for another Python.
  - etcd role - show the JSON string to write if ``log-rotation-config-json`` is a mapping.
  - playbooks - do not give a line of a traceback as the cause if a host shuts down during a task.
  - site playbook - the remedies for data of the v2 API say to stop only one member at a time for the check.
  - status playbook - mention drop-ins in the remedy of ``settings-differ``, because ``site`` does not revert them.
