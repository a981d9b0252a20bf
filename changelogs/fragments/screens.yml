---
minor_changes:
  - site - plans say what will happen, as in ``install etcd 3.6.18 on etcd1``, and a removal names the member that
    leaves. The title ``converge`` is now ``planned changes``. In the outcome file, some descriptions change, but no
    code.
  - site - no longer print a finding whose remedy is in the run's own plan, or a note that repeats ``open-to-anyone``.
  - site - the summary says how to replace an unreachable member or proxy.
  - site - the plan notes that the host of a removed member keeps its nameservers.
  - site - if a server does not start, print only the last three messages of its log, unless the run has ``-v``.
bugfixes:
  - site - say that two members tolerate no failure.
  - site - the summary no longer lists installations as not done if a later check has failed, and no longer asks to
    reach a host whose member the run has removed.
  - site - no longer claim that anyone can write to a cluster without TLS if ``etcd_auth`` is true.
  - restore - the summary of a dry run says that a running cluster needs ``etcd_allow_data_loss``.
