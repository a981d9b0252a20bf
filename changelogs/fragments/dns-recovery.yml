---
minor_changes:
  - restore, failover - set up dnsmasq and the members' resolvers if the inventory has DNS hosts, and test the members'
    names before any server stops or starts. A cluster with ``etcd_bootstrap=dns`` is restored onto blank machines in
    one run.
  - site - a new DNS host also serves the names that other DNS hosts retain for members.
  - dnsmasq - add the return value ``retained_names``.
bugfixes:
  - site - replace a dead member that was the first DNS host, instead of refusing nameservers that lack its name.
    This was a regression in 1.3.0.
  - site - print the summary of a run with DNS hosts once, and include the changes to DNS and unreachable DNS hosts.
  - site - go on to the clusters if all DNS hosts are unreachable.
