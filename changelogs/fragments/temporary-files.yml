---
bugfixes:
  - server - remove the temporary file that a run leaves if it is killed while it writes ``package-guard``.
