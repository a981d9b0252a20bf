---
minor_changes:
  - resolv_conf - drop the inherited options ``rotate`` and ``no-reload``. If the first of several nameservers is on
    another host, also drop ``single-request`` and ``single-request-reopen``, and lower the timeout to one second. These
    options made etcd's lookups fail. The plan names each option that changes, and ``state=absent`` restores it.
bugfixes:
  - etcd role - install Docker's command and Podman's nftables on Debian 13. On minimal hosts, also install D-Bus for
    Podman, and the CA certificates that downloads need.
  - etcd role - request no package for a container engine that works, and accept ``etcd_container_engine_install`` on
    any distribution if the engine is installed.
  - etcd role - refuse before any change to install Podman or the etcd package on Debian 11 and on Ubuntu up to 22.04,
    and Podman on Amazon Linux 2023 without the repository SPAL.
  - etcd role - recognize a certificate or CA file that etcd cannot read because text follows an end marker, as after
    joining files without a final newline. A member with such a file is no longer stopped.
  - etcd role - name the cause if a certificate is not trusted because it has the subject of its CA, and do not report
    such a peer certificate as a broken connection.
  - etcd role - read a unit with a byte order mark or an escaped backslash, and a comment that ends with a backslash in
    an environment file, as the host's systemd does.
  - etcd role - recognize a full disk and missing root privileges if the host or the controller uses another language.
  - etcd role - do not pass a host's IP address to the controller's resolver.
  - dnsmasq role - install ``iproute2`` with dnsmasq on Debian, which the role needs to find members in other subnets.
  - dnsmasq role - answer members in other subnets also if the DNS host has no D-Bus.
  - reboot playbook - reboot a host that has no D-Bus.
  - reboot playbook - start the member after ``etcd_reboot_tasks`` have removed the Python that Ansible has discovered,
    also with a fact cache. If the member stays stopped, the summary says so, and names ``etcd-away --back``.
