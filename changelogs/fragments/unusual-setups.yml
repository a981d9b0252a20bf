---
bugfixes:
  - etcd role - a member whose name has only an IPv6 address can join while it listens at ``0.0.0.0``.
    This was a regression in 1.3.0.
  - etcd role - allow a listen address that no interface has, if the sysctl ``ip_nonlocal_bind`` is set and the address
    is not in the member's peer URLs.
  - resolv_conf - accept nameservers that resolve a member's short name through a search domain.
  - server - do not refuse a restart for a file that a service with ``WantedBy`` or ``RequiredBy``, or a hook with
    ``ReadWritePaths`` or ``PermissionsStartOnly``, may provide, or that a container may read with ``--cap-add``.
  - server - do not refuse a restart for peer certificates that etcd accepts, such as certificates with 1024-bit RSA
    keys or for ``*.internal``, or for the names in a certificate that a TLS proxy hides from the peers.
  - server - a single member can restart without its revocation list for peers.
  - status playbook - no longer report ``start-blocked`` for an unmanaged container because of a unit that does not
    start the container, such as the masked unit of a package.
  - etcd role - with ``serial``, the summary of a later batch lists the changes of that batch, instead of reporting that
    nothing was changed.
