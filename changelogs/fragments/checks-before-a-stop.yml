---
bugfixes:
  - >-
    site, reboot - do not stop a member that could not start again, because its certificates, keys, log files, binary,
    data files or listen address have become unusable, or because a drop-in of its unit needs something that is missing.
  - >-
    site - start a test container before a member in Docker or Podman stops. The member now keeps running if the engine
    cannot start containers, for example after a firewall reload has removed Docker's chains.
