---
bugfixes:
  - backups - a process that was starting a program when its unit stopped no longer ignores the signal and writes a
    traceback to the journal.
