---
title: quorum.etcd
changes_format: combined
changes_file: changelog.yaml
changelog_filename_template: ../CHANGELOG.rst
changelog_filename_version_depth: 0
output_formats: [md]
changelog_nice_yaml: true
ignore_other_fragment_extensions: true
sanitize_changelog: true
use_fqcn: true
vcs: git
# The sections that may need action come first.
sections:
  - [breaking_changes, Breaking Changes]
  - [security_fixes, Security Fixes]
  - [removed_features, Removed Features]
  - [deprecated_features, Deprecated Features]
  - [major_changes, Major Changes]
  - [minor_changes, Minor Changes]
  - [bugfixes, Bugfixes]
  - [known_issues, Known Issues]
