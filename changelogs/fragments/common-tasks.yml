---
minor_changes:
  - documentation - show each common task with its edit of the inventory, its command, and the plan and summary of a
    real run. The README links to these tasks.
