---
bugfixes:
  - modules - authentication could appear to be disabled if the common name in a member's own certificate was a user
    with read access. The module ``auth`` then failed to enable authentication again, or did not disable it. Managed
    certificates have no common name, and were not affected.
