# all responses except heartbeats wait until the records that they show are committed
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> log holds
> A syncs assigns=A:t-0
  + group g generation 1, range [A-1=t-0]
  g is Stable 1 [A-1]
> A beats
  A beats: ok
> A fetches
> A describes
> log commits
  A syncs: protocolType consumer, protocolName range, assignment t-0
  A fetches: groupId g
  A describes: groupId g, groupState Stable, protocolType consumer, protocolData range, members [memberId A-1, clientId A, clientHost /127.0.0.1, memberMetadata <t>, memberAssignment t-0], lastRebalance timestampMs 1700000000000, memberId A-1, clientId A, clientHost /127.0.0.1, reason member joined

# an offset is returned only once its record is committed
> A commits t-0=5
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 5
  g is Empty 0 []
> log holds
> B commits t-0=6 group=h
  + offset h t-0 6
  h is Empty 0 []
> A fetches
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 5, committedLeaderEpoch -1]]
> B fetches group=h
> log commits
  B commits: topics [name t, partitions [partitionIndex 0]]
  B fetches: groupId h, topics [name t, partitions [partitionIndex 0, committedOffset 6, committedLeaderEpoch -1]]

# a commit that times out can still succeed later
> log holds
> A commits t-0=5
  + offset g t-0 5
  g is Empty 0 []
> time 5s
  A commits: rejected, timed-out
> log commits
> A fetches
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 5, committedLeaderEpoch -1]]

# an assignment that times out is there when the member sends SyncGroup again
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
> B syncs
  g is CompletingRebalance 2 [A-1 B-2(syncing)]
> log holds
> A syncs assigns=A:t-0,B:t-1
  + group g generation 2, range [A-1=t-0 B-2=t-1]
  g is Stable 2 [A-1 B-2]
> time 5s
  A syncs: rejected, timed-out
  B syncs: rejected, timed-out
> log commits
> A syncs
  A syncs: protocolType consumer, protocolName range, assignment t-0
> B syncs
  B syncs: protocolType consumer, protocolName range, assignment t-1

# if the log rejects an assignment, the group does not change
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
> B syncs
  g is CompletingRebalance 2 [A-1 B-2(syncing)]
> log rejects not-enough-replicas
> A syncs assigns=A:t-0,B:t-1
  B syncs: rejected, not-enough-replicas
  A syncs: rejected, not-enough-replicas
> log accepts
> A syncs assigns=A:t-0,B:t-1
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 2, range [A-1=t-0 B-2=t-1]
  g is Stable 2 [A-1 B-2]
> B syncs
  B syncs: protocolType consumer, protocolName range, assignment t-1

# if the log rejects the record of an empty group, it is written later
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> A syncs
  A syncs: protocolType consumer, protocolName range
  + group g generation 1, range [A-1=]
  g is Stable 1 [A-1]
> log rejects not-enough-replicas
> A leaves
  A leaves: rejected, not-enough-replicas
> time 11s
> X describes
  X describes: groupId g, groupState Stable, protocolType consumer, protocolData range, members [memberId A-1, clientId A, clientHost /127.0.0.1, memberMetadata <t>], lastRebalance timestampMs 1700000000000, memberId A-1, clientId A, clientHost /127.0.0.1, reason member joined
> log accepts
> time 1s
  + group g generation 2 []
  g is Empty 2 []

# a coordinator that is no longer the leader rejects all waiting requests
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> A syncs
  A syncs: protocolType consumer, protocolName range
  + group g generation 1, range [A-1=]
  g is Stable 1 [A-1]
> B joins version=3
  g is PreparingRebalance 1 [A-1 B-2(joining)]
> log holds
> A commits t-0=5
  + offset g t-0 5
> coordinator resigns
  B joins: rejected, not-leader
  A commits: rejected, not-leader
> A beats
  A beats: rejected, not-leader

# a new coordinator has the members and their assignments, and starts new sessions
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
> coordinator restarts
  g is Stable 2 [A-1 B-2]
> time 9s
> A beats
  A beats: ok
> B syncs
  B syncs: protocolType consumer, protocolName range, assignment t-1
> B commits t-1=5
  B commits: topics [name t, partitions [partitionIndex 1]]
  + offset g t-1 5
> time 9s
> A beats
  A beats: ok
> time 2s
  g is PreparingRebalance 2 [A-1]

# a new coordinator does not have a generation that got no assignment
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> coordinator restarts
  g is Empty 0 []
> A syncs assigns=A:t-0
  A syncs: UNKNOWN_MEMBER_ID
> A joins
  A joins: UNKNOWN_MEMBER_ID, memberId A-1
> A forgot
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-2, memberId A-2, members [memberId A-2, metadata <t>]
  g is CompletingRebalance 1 [A-2]
> A syncs assigns=A:t-0
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 1, range [A-2=t-0]
  g is Stable 1 [A-2]

# a new coordinator removes members if group.max.size has become smaller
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
> set group.max.size=1
> coordinator restarts
  g is PreparingRebalance 2 [A-1 B-2]
> A joins
  g is PreparingRebalance 2 [A-1(joining) B-2]
> B joins
  A joins: generationId 3, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  B joins: GROUP_MAX_SIZE_REACHED
  g is CompletingRebalance 3 [A-1]

# a follower gets its assignment only once it is committed
> given A joins version=3; B joins version=3; A joins; log holds; A syncs assigns=B:t-0
  g is Stable 2 [A-1 B-2]
> B syncs
> log commits
  A syncs: protocolType consumer, protocolName range
  B syncs: protocolType consumer, protocolName range, assignment t-0

# a group is reported missing only once its deletion is committed
> given A commits t-0=1; log holds; A deletes
  g is gone
> X deletes
> X forgets t-0
> X fetches
> X lists
> X describes
> log commits
  A deletes: 0
  X deletes: 69
  X forgets: GROUP_ID_NOT_FOUND
  X fetches: groupId g
  X lists: []
  X describes: GROUP_ID_NOT_FOUND, groupId g, groupState Dead, errorMessage Group g not found.

# an offset is reported missing only once its deletion is committed
> given A commits t-0=1; log holds; A forgets t-0
  - offset g t-0
> X forgets t-0
> X fetches
> X describes
  X describes: groupId g, groupState Empty
> log commits
  A forgets: topics [name t, partitions [partitionIndex 0]]
  X forgets: topics [name t, partitions [partitionIndex 0]]
  X fetches: groupId g

# a new coordinator continues with the generation of an empty group
> given A joins version=3; A syncs; A leaves; coordinator restarts
  g is Empty 2 []
> B joins version=3
  B joins: generationId 3, protocolType consumer, protocolName range, leader B-2, memberId B-2, members [memberId B-2, metadata <t>]
  g is CompletingRebalance 3 [B-2]

# a JoinGroup that is rejected creates no group
> A joins protocols=
  A joins: INCONSISTENT_GROUP_PROTOCOL
> A describes
  A describes: GROUP_ID_NOT_FOUND, groupId g, groupState Dead, errorMessage Group g not found.
