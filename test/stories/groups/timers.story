# each step of a rebalance has the longest rebalance timeout of the members
> given A joins version=3 rebalance=20000; A syncs
  g is Stable 1 [A-1]
> B joins version=3 rebalance=30000 session=7000
  g is PreparingRebalance 1 [A-1 B-2(joining)]
> timers
  join g in 30000 ms, session g A-1 in 10000 ms, session g B-2 in 300000 ms
> given time 1s; A joins rebalance=40000 session=8000
  g is CompletingRebalance 2 [A-1 B-2]
> timers
  session g A-1 in 8000 ms, session g B-2 in 7000 ms, sync g in 40000 ms
> given time 1s; A syncs
  g is Stable 2 [A-1 B-2]
> timers
  session g A-1 in 8000 ms, session g B-2 in 6000 ms, sync g in 39000 ms
> B syncs
  B syncs: protocolType consumer, protocolName range
> timers
  session g A-1 in 8000 ms, session g B-2 in 6000 ms

# in version 0, the session timeout is also the rebalance timeout
> given A joins version=0; A syncs; B joins version=0 session=12000
  g is PreparingRebalance 1 [A-1 B-2(joining)]
> timers
  join g in 12000 ms, session g A-1 in 10000 ms, session g B-2 in 300000 ms
> given A joins version=1; A syncs
  g is Stable 2 [A-1 B-2]
> timers
  session g A-1 in 10000 ms, session g B-2 in 12000 ms, sync g in 60000 ms

# an unused member id has any valid session timeout, until it leaves or the group is deleted
> A joins session=5999
  A joins: INVALID_SESSION_TIMEOUT
> A joins session=6000
  A joins: MEMBER_ID_REQUIRED, memberId A-1
  + group g generation 0 []
  g is Empty 0 [A-1?]
> B joins session=1800000
  B joins: MEMBER_ID_REQUIRED, memberId B-2
  g is Empty 0 [A-1? B-2?]
> timers
  session g A-1 in 6000 ms, session g B-2 in 1800000 ms
> A leaves
  A leaves: members [memberId A-1]
  g is Empty 0 [B-2?]
> timers
  session g B-2 in 1800000 ms
> X deletes
  X deletes: 0
  - group g
  g is gone
> timers
  none

# a new rebalance ends the wait for SyncGroup, and restarts the sessions of those that waited
> given A joins version=3; B joins version=3; A joins; B syncs; time 4s
  g is CompletingRebalance 2 [A-1 B-2(syncing)]
> C joins version=3
  B syncs: REBALANCE_IN_PROGRESS
  g is PreparingRebalance 2 [A-1 B-2 C-3(joining)]
> timers
  join g in 60000 ms, session g A-1 in 6000 ms, session g B-2 in 10000 ms, session g C-3 in 300000 ms

# a leader that sends heartbeats but no assignment is removed after the rebalance timeout
> given A joins version=3; B joins version=3 rebalance=12000; A joins rebalance=12000; B syncs
  g is CompletingRebalance 2 [A-1 B-2(syncing)]
> time 9s
> A beats
  A beats: ok
> time 2999ms
> time 1ms
  B syncs: REBALANCE_IN_PROGRESS
  g is PreparingRebalance 2 [B-2]
> timers
  join g in 12000 ms, session g B-2 in 10000 ms

# in strict mode, SyncGroup is due within the rebalance timeout even if the session is longer
> given set ottla.strict=true; A joins version=3 rebalance=2000
  g is CompletingRebalance 1 [A-1]
> time 1999ms
> time 1ms
  + group g generation 2 []
  g is Empty 2 []
> timers
  none

# a member that has rejoined needs no heartbeats while it waits for the others
> given A joins version=3; B joins version=3 session=30000; A joins; B syncs; A syncs; A joins
  g is PreparingRebalance 2 [A-1(joining) B-2]
> time 29s
> time 1s
  A joins: generationId 3, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  g is CompletingRebalance 3 [A-1]

# a rebalance keeps waiting for the other members if one session or member id expires
> given A joins version=3; B joins version=3; A joins; B syncs; A syncs; C joins session=6000; D joins version=3
  g is PreparingRebalance 2 [A-1 B-2 D-4(joining) C-3?]
> time 6s
  g is PreparingRebalance 2 [A-1 B-2 D-4(joining)]
> A beats
  A beats: REBALANCE_IN_PROGRESS
> time 4s
  g is PreparingRebalance 2 [A-1 D-4(joining)]

# a member id that expires starts no rebalance
> given A joins version=3; A syncs; B joins session=6000
  g is Stable 1 [A-1 B-2?]
> time 6s
  g is Stable 1 [A-1]

# a commit extends the session during a rebalance, unless it belongs to a transaction
> given A joins version=3; B joins version=3; A joins; B syncs; A syncs; C joins version=3; time 4s
  g is PreparingRebalance 2 [A-1 B-2 C-3(joining)]
> A commits t-0=1
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 1
> B commits t-1=1 transaction=7
  B commits: topics [name t, partitions [partitionIndex 1]]
  + offset g t-1 1
> timers
  join g in 56000 ms, session g A-1 in 10000 ms, session g B-2 in 6000 ms, session g C-3 in 296000 ms

# members that leave or do not rejoin leave no timers behind
> given A joins version=3; B joins version=3; A joins rebalance=2000; B syncs; A syncs
  g is Stable 2 [A-1 B-2]
> B leaves
  B leaves: members [memberId B-2]
  g is PreparingRebalance 2 [A-1]
> timers
  join g in 2000 ms, session g A-1 in 10000 ms
> time 2s
  + group g generation 3 []
  g is Empty 3 []
> timers
  none

# if no static member has rejoined, the wait starts again
> given A joins instance=one; B joins version=3; A joins instance=one rebalance=2000; B leaves
  g is PreparingRebalance 2 [one-1]
> time 2s
> timers
  join g in 2000 ms, session g one-1 in 8000 ms

# the initial delay ends after a round in which nobody has joined
> given set group.initial.rebalance.delay.ms=3000; A joins version=3; B joins version=3
  g is PreparingRebalance 0 [A-1(joining) B-2(joining)]
> time 5999ms
> time 1ms
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>; memberId B-2, metadata <t>]
  B joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId B-2
  g is CompletingRebalance 1 [A-1 B-2]

# the initial delay never exceeds the rebalance timeout of the first member, however many members join
> given set group.initial.rebalance.delay.ms=3000; A joins version=3 rebalance=7000
  g is PreparingRebalance 0 [A-1(joining)]
> given B joins version=3; time 3s; C joins version=3; time 3s; D joins version=3; time 999ms
  g is PreparingRebalance 0 [A-1(joining) B-2(joining) C-3(joining) D-4(joining)]
> given time 1ms
  g is CompletingRebalance 1 [A-1 B-2 C-3 D-4]

# the initial delay applies whenever the group was empty, and never otherwise
> given A joins version=3; A syncs; set group.initial.rebalance.delay.ms=3000
  g is Stable 1 [A-1]
> A joins
  A joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  g is CompletingRebalance 2 [A-1]
> A leaves
  A leaves: members [memberId A-1]
  + group g generation 3 []
  g is Empty 3 []
> B joins version=3
  g is PreparingRebalance 3 [B-2(joining)]
> time 3s
  B joins: generationId 4, protocolType consumer, protocolName range, leader B-2, memberId B-2, members [memberId B-2, metadata <t>]
  g is CompletingRebalance 4 [B-2]

# a new coordinator has the timeouts of the members
> given A joins version=3 session=7000 rebalance=20000; A syncs; time 1s; coordinator restarts
  g is Stable 1 [A-1]
> B joins version=3 rebalance=1000
  g is PreparingRebalance 1 [A-1 B-2(joining)]
> timers
  join g in 20000 ms, session g A-1 in 7000 ms, session g B-2 in 300000 ms

# the assignment restarts the sessions of the waiting members, and ends the wait for SyncGroup
> given A joins version=3; B joins version=3; A joins; B syncs; time 4s; A syncs
  g is Stable 2 [A-1 B-2]
> timers
  session g A-1 in 10000 ms, session g B-2 in 10000 ms

# a member that a new coordinator has loaded needs no heartbeats while its JoinGroup waits
> given A joins version=3; B joins version=3 session=30000; A joins; A syncs; coordinator restarts
  g is Stable 2 [A-1 B-2]
> A joins
  g is PreparingRebalance 2 [A-1(joining) B-2]
> time 29s

# a member that times out during a rebalance does not extend the wait for the others
> given A joins version=3; B joins version=3 session=30000; A joins; A syncs; C joins version=3
  g is PreparingRebalance 2 [A-1 B-2 C-3(joining)]
> time 10s
  g is PreparingRebalance 2 [B-2 C-3(joining)]
> timers
  join g in 50000 ms, session g B-2 in 20000 ms, session g C-3 in 290000 ms

# a static member that restarts during a rebalance does not extend the wait for the others
> given A joins version=3; B joins instance=one; time 4s; C joins instance=one
  g is PreparingRebalance 1 [A-1 one-3(joining)]
> timers
  join g in 56000 ms, session g A-1 in 6000 ms, session g one-3 in 10000 ms
