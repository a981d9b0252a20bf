---
minor_changes:
  - release - the progress lines say when etcd is being built from source.
  - etcd role - a run that chooses the release announces a build from source before the build starts.
bugfixes:
  - the demo in a checkout now works with Python 3.10 and 3.14, and no longer begins with a deprecation warning.
