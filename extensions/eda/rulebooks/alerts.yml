# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Receives alerts from Prometheus Alertmanager, and repairs etcd clusters; see docs/guides/alerts.md. The playbook for
# each alert is chosen in plugins/plugin_utils/_reports/remedies/decide.py.
- name: Answer the alerts of etcd clusters
  # The action runs on the controller, but ansible-rulebook requires a host. Any single host will do.
  hosts: all[0]
  # The lock below serializes the notifications. The strategy sequential would block Alertmanager, which times out and
  # resends its notifications, so a new notification would queue behind all the repeats.
  execution_strategy: parallel
  sources:
    - name: alertmanager
      eda.builtin.webhook:
        host: "{{ etcd_webhook_host | default('127.0.0.1') }}"
        port: "{{ etcd_webhook_port | default(5001) }}"
        token: "{{ etcd_webhook_token }}"
  rules:
    - name: Alerts are firing
      condition: event.payload.status == "firing"
      action:
        run_module:
          name: quorum.etcd.remedy
          lock: quorum.etcd
          module_args:
            # Ansible would evaluate templates in the alerts, so they are encoded.
            alerts: "{{ event.payload.alerts | tojson | urlencode }}"
            received: "{{ event.meta.received_at }}"
            # ansible-rulebook runs playbooks with a copy of its inventory, without group_vars and certificates.
            inventory: "{{ etcd_inventory }}"
            alertmanager: "{{ etcd_alertmanager | default('') }}"
            check: "{{ etcd_check | default(false) }}"
