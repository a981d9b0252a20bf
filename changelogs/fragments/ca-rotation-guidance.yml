---
minor_changes:
  - etcd role - say in the summary which CA files to keep or commit, and name the next step of a CA rotation. In a CI
    job, the plan warns that new CA keys may be lost.
  - client_certificate - name the last step of an unfinished CA rotation after issuing a certificate.
bugfixes:
  - etcd role - tell a clone from before a CA rotation to update, instead of reporting the new CAs as an unfinished
    rotation. Such a clone could also undo a rotation whose first run had not reached all members.
  - etcd role - during a CA rotation without a cross-signature, refuse a new address that the member's certificate would
    lack (``address-not-certified``), or give a member that is down a certificate from the new CA. The plan warns of
    other missing names, and of members that applications cannot use yet.
  - etcd role - if ``previous-ca.crt`` was deleted before the members trusted the new CA, say how to put the file back,
    instead of advising another rotation. The finding ``ca-rotation-unfinished`` no longer advises that early deletion.
  - etcd role - a host that stops because another host has failed no longer claims that it was not changed.
