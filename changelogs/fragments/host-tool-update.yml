---
known_issues:
  - host tool - a call that is still loading its code when a run updates the tool fails. If that call is the fencing
    check before a start, a left-behind member starts, and fencing only stops the member after some seconds.
