---
breaking_changes:
  - etcd role - an existing cluster refuses a TLS setting in ``etcd_settings`` that cannot take effect or locks clients
    out, unless a member already has it. For example, ``client-cert-auth=false`` with the collection's certificates
    stopped all logins by certificate. Remove the setting. Members keep the values that they have, and these settings
    never block a restore.
  - etcd role - a run that closes a member's ``http`` listener in favor of TLS is refused
    (``clients-would-be-cut-off``), even if the member also serves TLS or has your own certificates. Only the step from
    ``etcd_tls=optional`` to ``true`` needs no consent. Set ``etcd_allow_downtime`` for that run to keep the previous
    behaviour.
bugfixes:
  - etcd role - ``client-cert-allowed-hostname`` is compared with the certificates of the members and the operator
    before a restart, and the error names a value that admits them. Modules switch to gRPC for such a server, because
    the setting breaks etcd's HTTP gateway.
  - etcd role - overlapping listen URLs, such as ``listen-metrics-urls`` at the client port, are refused before a member
    stops.
  - etcd role - accept ``enable-v2=false`` for etcd 3.6 and newer, because the upgrade guide asks for that value.
  - scrape_targets filter - use the host of a URL in ``etcd_settings``, instead of combining its port with
    ``etcd_address``.
  - adopt playbook - do not crash if a server's settings have an unreadable duration.
