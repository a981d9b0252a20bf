---
# Molecule merges this file into every molecule/NAME/molecule.yml. Run a scenario with "molecule test -s NAME".
#
# A scenario runs the site.yml of one example. Its inventory.yml is a link to the example, and its group_vars and
# host_vars adapt the example to the test. Changes to running clusters are tested in tests/system.
prerun: false

dependency:
  name: galaxy
  enabled: false

ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory.yml
  env:
    ANSIBLE_CALLBACK_RESULT_FORMAT: yaml
    ANSIBLE_COLLECTIONS_PATH: ${MOLECULE_PROJECT_DIRECTORY}/.cache
    ANSIBLE_DIFF_ALWAYS: "true"
    ANSIBLE_HOST_KEY_CHECKING: "false"
    ANSIBLE_PIPELINING: "true"
    ANSIBLE_PRIVATE_KEY_FILE: ${MOLECULE_PROJECT_DIRECTORY}/.cache/lab/id
    ANSIBLE_REMOTE_USER: root
    ANSIBLE_SSH_ARGS: -o ControlMaster=auto -o ControlPersist=60s -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    ANSIBLE_SSH_CONTROL_PATH_DIR: ~/.ansible/cp/quorum-etcd-${MOLECULE_SCENARIO_NAME}
    ANSIBLE_TIMEOUT: "60"  # a host that has just booted may take more than the default of 10 s on a busy machine
    ANSIBLE_VARS_PLUGINS: ${MOLECULE_PROJECT_DIRECTORY}/tests/lab/vars_plugins
  playbooks:
    create: ${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/create.yml
    destroy: ${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/destroy.yml
    verify: ${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/verify.yml

scenario:
  # The first step removes what an interrupted run has left.
  test_sequence: [destroy, create, converge, idempotence, verify, destroy]
