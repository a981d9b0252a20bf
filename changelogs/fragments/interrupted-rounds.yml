---
bugfixes:
  - >-
    etcd role - a run whose cold start fails on one member now leaves the users to the next run. It could reduce access
    without marking the members, so that no later run ended the open watches of the clients that had lost access.
