---
minor_changes:
  - release - pin the checksums of the amd64 archives of etcd 3.5.35, 3.6.16 and 3.7.3. If your mirror has your own
    build of one of these versions, add its checksum to ``etcd_release_checksums``.
