---
bugfixes:
  - server_info - fix a rare failure with ``RuntimeError`` and the message ``release unlocked lock``.
