---
blank_issues_enabled: true
contact_links:
  - name: Question
    url: https://forum.ansible.com/c/help/6
    about: Ask in the Ansible Forum
