---
bugfixes:
  - site - restart a container whose copy of ``/etc/hosts`` lacks the name of a peer, instead of refusing both the join
    and the restart.
    This was a regression in 1.3.0.
  - site - no longer refuse restarts, and ``etcd-away``, if members have different addresses on the same machine.
    This was a regression in 1.3.0.
  - site - no longer advise ``/etc/hosts`` for a name that a container in a bridge network cannot resolve.
