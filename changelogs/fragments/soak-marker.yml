---
trivial:
  - tests - select slow tests with the pytest marker ``soak``, draw a new seed for each soak test, delete the tracker of
    remedies, and move slow stages from ``make test-all`` to ``make gate``.
