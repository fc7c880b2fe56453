# a member whose session times out is removed, and the others rejoin
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> B joins version=3
  g is PreparingRebalance 1 [A-1 B-2(joining)]
> A joins
  B joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId B-2
  A joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>; memberId B-2, metadata <t>]
  g is CompletingRebalance 2 [A-1 B-2]
> A syncs assigns=A:t-0,B:t-1
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 2, range [A-1=t-0 B-2=t-1]
  g is Stable 2 [A-1 B-2]
> B syncs
  B syncs: protocolType consumer, protocolName range, assignment t-1
> time 9s
> A beats
  A beats: ok
> time 2s
  g is PreparingRebalance 2 [A-1]
> A beats
  A beats: REBALANCE_IN_PROGRESS
> A joins
  A joins: generationId 3, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  g is CompletingRebalance 3 [A-1]
> A syncs assigns=A:t-0+t-1
  A syncs: protocolType consumer, protocolName range, assignment t-0+t-1
  + group g generation 3, range [A-1=t-0+t-1]
  g is Stable 3 [A-1]

# heartbeats and offset commits extend the session
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> A syncs
  A syncs: protocolType consumer, protocolName range
  + group g generation 1, range [A-1=]
  g is Stable 1 [A-1]
> time 9s
> A beats
  A beats: ok
> time 9s
> A commits t-0=1
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 1
> time 9s
> A commits t-0=2
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 2
> time 11s
  + group g generation 2 []
  g is Empty 2 []
> A beats
  A beats: UNKNOWN_MEMBER_ID

# the group becomes empty when the session of its only member times out
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> A syncs
  A syncs: protocolType consumer, protocolName range
  + group g generation 1, range [A-1=]
  g is Stable 1 [A-1]
> time 11s
  + group g generation 2 []
  g is Empty 2 []
> A commits t-0=1
  A commits: topics [name t, partitions [UNKNOWN_MEMBER_ID, partitionIndex 0]]
> A commits t-0=1 generation=-1 id=
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 1

# a session does not time out while JoinGroup waits
> A joins version=3 session=60000
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> A syncs
  A syncs: protocolType consumer, protocolName range
  + group g generation 1, range [A-1=]
  g is Stable 1 [A-1]
> B joins version=3 session=6000
  g is PreparingRebalance 1 [A-1 B-2(joining)]
> B joins session=6000
  B joins: MEMBER_ID_REQUIRED, memberId B-3
  g is PreparingRebalance 1 [A-1 B-2(joining) B-3?]
> time 30s
  g is PreparingRebalance 1 [A-1 B-2(joining)]
> A joins
  B joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId B-2
  A joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>; memberId B-2, metadata <t>]
  g is CompletingRebalance 2 [A-1 B-2]
> time 5s
> time 5s
  + group g generation 3 []
  g is Empty 3 []

# a session does not time out while SyncGroup waits
> A joins version=3 session=60000
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> B joins version=3 session=6000
  g is PreparingRebalance 1 [A-1 B-2(joining)]
> A joins session=60000
  B joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId B-2
  A joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>; memberId B-2, metadata <t>]
  g is CompletingRebalance 2 [A-1 B-2]
> B syncs
  g is CompletingRebalance 2 [A-1 B-2(syncing)]
> time 30s
> A syncs assigns=B:t-0
  B syncs: protocolType consumer, protocolName range, assignment t-0
  A syncs: protocolType consumer, protocolName range
  + group g generation 2, range [A-1= B-2=t-0]
  g is Stable 2 [A-1 B-2]
> time 5s
> B beats
  B beats: ok
> time 7s
  g is PreparingRebalance 2 [A-1]

# a member with a rebalance timeout of 0 still has time to send SyncGroup
> A joins version=4 rebalance=0
  A joins: MEMBER_ID_REQUIRED, memberId A-1
  + group g generation 0 []
  g is Empty 0 [A-1?]
> A joins version=4 rebalance=0
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  g is CompletingRebalance 1 [A-1]
> time 1s
> A syncs assigns=A:t-0
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 1, range [A-1=t-0]
  g is Stable 1 [A-1]
> time 9s
> A beats
  A beats: ok

# a member that never sends SyncGroup is removed after both the session timeout and the rebalance timeout
> A joins version=3 session=6000 rebalance=8000
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> B joins version=3 session=6000 rebalance=8000
  g is PreparingRebalance 1 [A-1 B-2(joining)]
> A joins session=6000 rebalance=8000
  B joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId B-2
  A joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>; memberId B-2, metadata <t>]
  g is CompletingRebalance 2 [A-1 B-2]
> A syncs assigns=A:t-0,B:t-1
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 2, range [A-1=t-0 B-2=t-1]
  g is Stable 2 [A-1 B-2]
> time 5s
> A beats
  A beats: ok
> B beats
  B beats: ok
> time 4s
  g is PreparingRebalance 2 [A-1]
> A beats
  A beats: REBALANCE_IN_PROGRESS

# a leader that sends no assignment is removed when its session times out
> A joins version=3 session=6000
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> B joins version=3 session=60000
  g is PreparingRebalance 1 [A-1 B-2(joining)]
> A joins session=6000
  B joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId B-2
  A joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>; memberId B-2, metadata <t>]
  g is CompletingRebalance 2 [A-1 B-2]
> B syncs
  g is CompletingRebalance 2 [A-1 B-2(syncing)]
> time 7s
  B syncs: REBALANCE_IN_PROGRESS
  g is PreparingRebalance 2 [B-2]

# LeaveGroup removes a member at once
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> B joins version=3
  g is PreparingRebalance 1 [A-1 B-2(joining)]
> A joins
  B joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId B-2
  A joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>; memberId B-2, metadata <t>]
  g is CompletingRebalance 2 [A-1 B-2]
> A syncs
  A syncs: protocolType consumer, protocolName range
  + group g generation 2, range [A-1= B-2=]
  g is Stable 2 [A-1 B-2]
> B syncs
  B syncs: protocolType consumer, protocolName range
> B leaves
  B leaves: members [memberId B-2]
  g is PreparingRebalance 2 [A-1]
> A beats
  A beats: REBALANCE_IN_PROGRESS
> A joins
  A joins: generationId 3, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  g is CompletingRebalance 3 [A-1]
> A syncs assigns=A:t-0
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 3, range [A-1=t-0]
  g is Stable 3 [A-1]
> A leaves
  A leaves: members [memberId A-1]
  + group g generation 4 []
  g is Empty 4 []
> time 60s

# if the last missing member leaves, the rebalance completes
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> B joins version=3
  g is PreparingRebalance 1 [A-1 B-2(joining)]
> A joins
  B joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId B-2
  A joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>; memberId B-2, metadata <t>]
  g is CompletingRebalance 2 [A-1 B-2]
> A syncs
  A syncs: protocolType consumer, protocolName range
  + group g generation 2, range [A-1= B-2=]
  g is Stable 2 [A-1 B-2]
> B syncs
  B syncs: protocolType consumer, protocolName range
> C joins version=3
  g is PreparingRebalance 2 [A-1 B-2 C-3(joining)]
> A joins
  g is PreparingRebalance 2 [A-1(joining) B-2 C-3(joining)]
> B leaves
  A joins: generationId 3, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>; memberId C-3, metadata <t>]
  C joins: generationId 3, protocolType consumer, protocolName range, leader A-1, memberId C-3
  B leaves: members [memberId B-2]
  g is CompletingRebalance 3 [A-1 C-3]

# the group becomes empty if all members leave during a rebalance
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> B joins version=3
  g is PreparingRebalance 1 [A-1 B-2(joining)]
> A leaves
  B joins: generationId 2, protocolType consumer, protocolName range, leader B-2, memberId B-2, members [memberId B-2, metadata <t>]
  A leaves: members [memberId A-1]
  g is CompletingRebalance 2 [B-2]
> B leaves
  B leaves: members [memberId B-2]
  + group g generation 3 []
  g is Empty 3 []
