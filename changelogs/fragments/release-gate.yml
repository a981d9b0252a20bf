---
trivial:
  - Add ``make gate``, and let root run the tests in a checkout that another user owns.
