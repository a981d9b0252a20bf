---
profile: production
offline: true
strict: true
enable_list:
  - empty-string-compare
  - no-log-password
  - no-same-owner
loop_var_prefix: "^(__|{role}_)"
exclude_paths:
  - ../.cache/
  - ../.venv/
  - ../tests/output/
# the first that fits counts
kinds:
  - inventory: "**/inventory*.yml"
  - yaml: "examples/*/inventory/*.yml"
  - yaml: "molecule/*/molecule.yml"
  # ansible-lint would take this data file for a playbook because of its name.
  - yaml: "tests/tools/playbooks_page.yml"
  - playbook: "molecule/*/*.yml"
