---
# antsibull-docs adds these links to the page of every plugin.
communication:
  forums:
    - topic: Ansible Forum, for questions
      url: https://forum.ansible.com/c/help/6
