---
bugfixes:
  - site playbook - start members that are listed but have never started one at a time. With etcd older than 3.6, two
    such members could block each other until the run failed, for example after an interrupted bootstrap of five
    members.
