---
breaking_changes:
  - release, etcd, proxy - an archive from an ``http`` source is only installed if its checksum is pinned, because root
    runs its binaries. Installed releases are not affected, but new hosts, upgrades and restores onto empty hosts are.
    To keep using the mirror, add the line that the error prints to ``etcd_release_checksums`` or
    ``proxy_release_checksums``, or serve the mirror over HTTPS.
  - release - a build with an ``http`` URL in ``GOPROXY`` always verifies the source code with Go's checksum database.
    If the hosts cannot reach ``sum.golang.org``, directly or through the proxy, serve the proxy over HTTPS.
  - etcd, proxy - a run no longer falls back to etcd 3.5.35, 3.6.16 or 3.7.3 if the sources lack the recommended
    release, because these releases can lose data. This affects new clusters and proxies without a version, restores
    onto empty hosts, and the intermediate steps of upgrades. Add 3.5.37, 3.6.18 and 3.7.5 to your mirror, or choose the
    releases with ``etcd_version``, ``etcd_upgrade_through`` and ``proxy_version``.
minor_changes:
  - release - no longer warn about a missing pinned checksum for etcd's own HTTPS locations and for local files.
