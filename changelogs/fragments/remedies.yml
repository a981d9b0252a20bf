---
bugfixes:
  - Remedies give a consent such as ``etcd_allow_downtime`` with ``-e``, for one run. Some remedies said to set the
    variable, which in the inventory consents to every later run.
  - The refusal ``unmanaged-member-down`` no longer advises a password on the command line.
  - The remedies of ``versions-differ``, ``host-unreachable``, ``package-scripts`` and ``cluster-lost`` name the
    variables, options and pages that they need.
  - >-
    If another nameserver on a DNS host uses loopback, the refusal advises another DNS host or your own DNS, instead of
    a variable that cannot help. The summary no longer advises ``gather_facts`` after such a refusal.
  - >-
    With your own DNS, a bootstrap warns if the SRV records for clients are missing or wrong, and a plan that changes
    the members' endpoints names these records.
  - For a cluster with ``peer-auto-tls``, ``open-to-anyone`` and ``authority-missing`` name the way to managed TLS, and
    ``peers-would-lose-tls`` names only settings that the members have had.
  - The error for a discovery URL in ``etcd_discovery_token`` names ``etcd_discovery_protocol``.
  - The summary no longer blames a host for an error on the controller, such as an unwritable ``etcd_tls_dir``.
  - The error for the setting ``force-new-cluster`` no longer suggests a manual start with that flag, which can leave a
    member unable to start.
minor_changes:
  - srv_info - the option ``require_client_records`` turns differences in the records for clients into a warning.
  - The table of known bugs has the unsynced directory after a received snapshot, which etcd 3.5.35, 3.6.15 and 3.7.2
    have fixed.
  - Plans omit lines that only repeat their turn, and messages name a host once if its member has the same name.
