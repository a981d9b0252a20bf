---
# Starts all hosts of the scenario's inventory, except those with a local connection.
# The hosts run the image in the environment variable MOLECULE_IMAGE, or by default Debian 12.
- name: Create
  hosts: localhost
  gather_facts: false
  vars:
    lab_all: "{{ groups['all'] | map('extract', hostvars) }}"
    lab_connections: "{{ lab_all | map(attribute='ansible_connection', default='ssh') }}"
    lab_hosts: "{{ groups['all'] | zip(lab_connections) | rejectattr(1, 'eq', 'local') | map('first') }}"
    lab_addresses: "{{ lab_hosts | map('extract', hostvars, 'ansible_host') }}"
  tasks:
    - name: Start the hosts and wait for them
      ansible.builtin.command:
        argv: "{{ [lab_tool, 'up', '--image=' ~ lab_image, lab_name, lab_subnet] + lab_pairs }}"
      vars:
        lab_tool: "{{ lookup('env', 'MOLECULE_PROJECT_DIRECTORY') }}/tests/lab/hosts"
        lab_image: "{{ lookup('env', 'MOLECULE_IMAGE') }}"
        lab_name: "{{ lookup('env', 'MOLECULE_SCENARIO_NAME') }}"
        lab_subnet: "{{ hostvars[lab_hosts | first].lab_subnet }}"
        # Hosts with the same address are one machine, named after the first of them.
        lab_names: "{{ dict(lab_addresses | zip(lab_hosts) | reverse) }}"
        lab_pairs: "{{ lab_names.values() | zip(lab_names.keys()) | map('join', '=') }}"
      changed_when: true
      when: lab_hosts | length > 0
