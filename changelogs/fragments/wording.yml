---
bugfixes:
  - site - a new member with the name of a left-behind member no longer hides the finding ``fencing-incomplete`` about
    that left-behind member.
  - site - a note about the disk of one member no longer hides the same finding about another member or cluster.
  - site - the crashes of a member that the run removes are no longer listed as ``not checked``.
minor_changes:
  - server_info - the result has ``server.fence.peer_problems``, which names the member that each problem is about.
