---
breaking_changes:
  - demo - ``make demo`` and the tests in a checkout need Python 3.15, and use ansible-core 2.22. Install that Python
    before you run them. The requirements for controllers and hosts are unchanged.
