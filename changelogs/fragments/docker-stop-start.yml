---
bugfixes:
  - etcd role - a member in Docker starts again after Docker was stopped and started, as by a package upgrade. The next
    run of ``site`` updates the units of existing members without a restart.
