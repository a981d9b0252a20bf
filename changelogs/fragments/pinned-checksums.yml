---
breaking_changes:
  - >-
    release module - the collection now includes the checksums of etcd 3.5.34 to 3.5.37, 3.6.15 to 3.6.18 and 3.7.0 to
    3.7.5, which take precedence over a source's ``SHA256SUMS``. If a mirror, a directory or ``etcd_release_cache`` has
    an archive with your own build of such a version, add its checksum to ``etcd_release_checksums`` (for the role
    ``proxy``, ``proxy_release_checksums``) before a host needs the release. Installed releases and the source ``go``
    are not affected.
security_fixes:
  - >-
    release module - the default download is verified against a checksum in the collection, instead of the
    ``SHA256SUMS`` next to the archive. The checksums come from the kubespray project.
minor_changes:
  - >-
    release module - the source ``go`` downloads Go 1.26.12, with which etcd builds the recommended releases, if the
    host has no suitable Go.
