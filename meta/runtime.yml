---
requires_ansible: ">=2.16.0"
action_groups:
  etcd:
    - auth
    - auth_info
    - cluster_info
    - defragment
    - discovery_token
    - discovery_token_info
    - kv
    - kv_info
    - leader
    - member
    - observe
    - reconnect
    - restore
    - restore_keys
    - role
    - server
    - server_info
    - snapshot
    - switchover
    - usage_info
    - user
plugin_routing:
  # These modules have no action plugin of their own. The shared action plugin filters their results.
  modules:
    access_marker:
      action_plugin: quorum.etcd.run_module
    auth:
      action_plugin: quorum.etcd.run_module
    auth_info:
      action_plugin: quorum.etcd.run_module
    certificate_files:
      action_plugin: quorum.etcd.run_module
    cluster_info:
      action_plugin: quorum.etcd.run_module
    defragment:
      action_plugin: quorum.etcd.run_module
    discovery_token:
      action_plugin: quorum.etcd.run_module
    discovery_token_info:
      action_plugin: quorum.etcd.run_module
    dnsmasq:
      action_plugin: quorum.etcd.run_module
    kv_info:
      action_plugin: quorum.etcd.run_module
    leader:
      action_plugin: quorum.etcd.run_module
    member:
      action_plugin: quorum.etcd.run_module
    peer_listener:
      action_plugin: quorum.etcd.run_module
    peer_ports:
      action_plugin: quorum.etcd.run_module
    proxy:
      action_plugin: quorum.etcd.run_module
    reconnect:
      action_plugin: quorum.etcd.run_module
    resolv_conf:
      action_plugin: quorum.etcd.run_module
    resolv_conf_info:
      action_plugin: quorum.etcd.run_module
    restore:
      action_plugin: quorum.etcd.run_module
    role:
      action_plugin: quorum.etcd.run_module
    server:
      action_plugin: quorum.etcd.run_module
    snapshot_info:
      action_plugin: quorum.etcd.run_module
    snapshot_retention:
      action_plugin: quorum.etcd.run_module
    srv_info:
      action_plugin: quorum.etcd.run_module
    switchover:
      action_plugin: quorum.etcd.run_module
    usage_info:
      action_plugin: quorum.etcd.run_module
    user:
      action_plugin: quorum.etcd.run_module
