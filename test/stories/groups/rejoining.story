# a follower starts a rebalance if it adds a protocol
> given A joins version=3; B joins version=3; A joins; B syncs; A syncs
  g is Stable 2 [A-1 B-2]
> B joins protocols=range:t,sticky:t
  g is PreparingRebalance 2 [A-1 B-2(joining)]

# a follower starts a rebalance if it reorders its protocols
> given A joins version=3; B joins version=3 protocols=range:t,sticky:t; A joins; A syncs
  g is Stable 2 [A-1 B-2]
> B joins protocols=sticky:t,range:t
  g is PreparingRebalance 2 [A-1 B-2(joining)]

# a follower starts a rebalance if it changes the metadata of any protocol
> given A joins version=3; B joins version=3 protocols=range:t,sticky:t; A joins; A syncs
  g is Stable 2 [A-1 B-2]
> B joins protocols=range:t,sticky:u
  g is PreparingRebalance 2 [A-1 B-2(joining)]

# a member cannot drop the only protocol that all members support
> given A joins version=3; B joins version=3 protocols=sticky:t,range:t; A joins; A syncs
  g is Stable 2 [A-1 B-2]
> B joins protocols=sticky:t
  B joins: INCONSISTENT_GROUP_PROTOCOL, memberId B-2
> B joins protocols=sticky:t,other:t
  B joins: INCONSISTENT_GROUP_PROTOCOL, memberId B-2
> B joins protocols=
  B joins: INCONSISTENT_GROUP_PROTOCOL, memberId B-2
> B joins protocols=sticky:t,range:t type=connect
  B joins: INCONSISTENT_GROUP_PROTOCOL, memberId B-2

# a group whose members have left during the initial delay accepts any protocol of its type
> given set group.initial.rebalance.delay.ms=3000; A joins; A joins; A leaves
  g is PreparingRebalance 0 []
> B joins version=3 protocols=
  B joins: INCONSISTENT_GROUP_PROTOCOL
> B joins version=3 type=connect
  B joins: INCONSISTENT_GROUP_PROTOCOL
> B joins version=3 protocols=sticky:t
  g is PreparingRebalance 0 [B-2(joining)]

# a rebalance that is interrupted discards the assignments
> given A joins version=3; A syncs assigns=A:t-0; A joins; B joins version=3
  g is PreparingRebalance 2 [A-1 B-2(joining)]
> X describes
  X describes: groupId g, groupState PreparingRebalance, protocolType consumer, members [memberId A-1, clientId A, clientHost /127.0.0.1; memberId B-2, clientId B, clientHost /127.0.0.1], lastRebalance timestampMs 1700000000000, memberId B-2, clientId B, clientHost /127.0.0.1, reason member joined

# a member that the leader omits loses its previous assignment
> given A joins version=3; A syncs assigns=A:t-0; A joins
  g is CompletingRebalance 2 [A-1]
> A syncs
  A syncs: protocolType consumer, protocolName range
  + group g generation 2, range [A-1=]
  g is Stable 2 [A-1]

# in a full group, a member can repeat its JoinGroup, and a new member loses its id
> given set group.max.size=2; A joins version=3; A syncs; B joins; C joins; D joins; B joins; A joins
  g is PreparingRebalance 1 [A-1(joining) B-2(joining) C-3? D-4?]
> B joins
  B joins: REBALANCE_IN_PROGRESS, memberId B-2
> C joins
  C joins: GROUP_MAX_SIZE_REACHED
  g is PreparingRebalance 1 [A-1(joining) B-2(joining) D-4?]
> timers
  join g in 60000 ms, session g A-1 in 10000 ms, session g B-2 in 300000 ms, session g D-4 in 10000 ms
> D joins
  A joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>; memberId B-2, metadata <t>]
  B joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId B-2
  D joins: GROUP_MAX_SIZE_REACHED
  g is CompletingRebalance 2 [A-1 B-2]

# during a rebalance, a new member can take the place of one that has not rejoined
> given set group.max.size=2; A joins version=3; B joins version=3; A joins; B syncs; A syncs; A joins
  g is PreparingRebalance 2 [A-1(joining) B-2]
> C joins version=3
  g is PreparingRebalance 2 [A-1(joining) B-2 C-3(joining)]
> B joins
  A joins: generationId 3, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>; memberId C-3, metadata <t>]
  C joins: generationId 3, protocolType consumer, protocolName range, leader A-1, memberId C-3
  B joins: GROUP_MAX_SIZE_REACHED
  g is CompletingRebalance 3 [A-1 C-3]
> timers
  session g A-1 in 10000 ms, session g C-3 in 10000 ms, sync g in 60000 ms

# a new coordinator starts no rebalance for a group with exactly group.max.size members
> given set group.max.size=2; A joins version=3; B joins version=3; A joins; B syncs; A syncs
  g is Stable 2 [A-1 B-2]
> coordinator restarts
  g is Stable 2 [A-1 B-2]

# a member that rejoins gives up the unused member ids of its connection
> given A joins version=3; A syncs; A joins id=
  g is Stable 1 [A-1 A-2?]
> A joins id=A-1
  A joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  g is CompletingRebalance 2 [A-1]
> timers
  session g A-1 in 10000 ms, sync g in 60000 ms

# a static member that restarts gives up the unused member ids of its connection
> given A joins instance=one; A syncs; A joins id=
  g is Stable 1 [one-1 A-2?]
> A joins id= instance=one
  A joins: generationId 1, protocolType consumer, protocolName range, leader one-3, skipAssignment true, memberId one-3, members [memberId one-3, groupInstanceId one, metadata <t>]
  + group g generation 1, range [one-3=]
  g is Stable 1 [one-3]

# in strict mode, a rebalance waits for unused member ids
> given set ottla.strict=true; A joins version=3; A syncs; A joins id=
  g is Stable 1 [A-1 A-2?]
> A joins id=A-1
  g is PreparingRebalance 1 [A-1(joining) A-2?]

# a static leader that has restarted stays the leader in the next rebalance
> given A joins instance=one; B joins version=3; A joins instance=one; A syncs; C joins instance=one
  g is Stable 2 [B-2 one-3]
> given B joins protocols=range:u
  g is PreparingRebalance 2 [B-2(joining) one-3]
> C joins instance=one
  B joins: generationId 3, protocolType consumer, protocolName range, leader one-3, memberId B-2
  C joins: generationId 3, protocolType consumer, protocolName range, leader one-3, memberId one-3, members [memberId B-2, metadata <u>; memberId one-3, groupInstanceId one, metadata <t>]
  g is CompletingRebalance 3 [B-2 one-3]

# a static member that restarts completes the rebalance that waits for it
> given A joins instance=one; A syncs; B joins version=3
  g is PreparingRebalance 1 [one-1 B-2(joining)]
> C joins instance=one
  B joins: generationId 2, protocolType consumer, protocolName range, leader one-3, memberId B-2
  C joins: generationId 2, protocolType consumer, protocolName range, leader one-3, memberId one-3, members [memberId B-2, metadata <t>; memberId one-3, groupInstanceId one, metadata <t>]
  g is CompletingRebalance 2 [B-2 one-3]

# a static member that restarts during a rebalance needs no heartbeats while it waits
> given A joins version=3 session=30000; B joins instance=one; C joins instance=one
  g is PreparingRebalance 1 [A-1 one-3(joining)]
> time 29s

# a member can repeat its JoinGroup while a full group waits for the initial delay
> given set group.max.size=1 group.initial.rebalance.delay.ms=3000; A joins; A joins
  g is PreparingRebalance 0 [A-1(joining)]
> A joins
  A joins: REBALANCE_IN_PROGRESS, memberId A-1
> B joins version=3
  B joins: GROUP_MAX_SIZE_REACHED

# the leader gets each member's metadata for the chosen protocol
> given A joins version=3; B joins version=3 protocols=sticky:u,range:v
  g is PreparingRebalance 1 [A-1 B-2(joining)]
> A joins
  B joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId B-2
  A joins: generationId 2, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>; memberId B-2, metadata <v>]
  g is CompletingRebalance 2 [A-1 B-2]

# if the leader leaves, the oldest member becomes the leader
> given A joins version=3; B joins version=3; A joins; B syncs; A syncs; A leaves; C joins version=3
  g is PreparingRebalance 2 [B-2 C-3(joining)]
> B joins
  C joins: generationId 3, protocolType consumer, protocolName range, leader B-2, memberId C-3
  B joins: generationId 3, protocolType consumer, protocolName range, leader B-2, memberId B-2, members [memberId B-2, metadata <t>; memberId C-3, metadata <t>]
  g is CompletingRebalance 3 [B-2 C-3]

# the leader stays the same if a follower leaves
> given A joins instance=one; B joins version=3; C joins version=3; D joins instance=one
  g is CompletingRebalance 2 [B-2 C-3 one-4]
> given C leaves; B joins
  g is PreparingRebalance 2 [B-2(joining) one-4]
> D joins instance=one
  B joins: generationId 3, protocolType consumer, protocolName range, leader one-4, memberId B-2
  D joins: generationId 3, protocolType consumer, protocolName range, leader one-4, memberId one-4, members [memberId B-2, metadata <t>; memberId one-4, groupInstanceId one, metadata <t>]
  g is CompletingRebalance 3 [B-2 one-4]

# in strict mode, a rebalance does not wait for a member id that has been used
> given set ottla.strict=true; A joins version=3; A syncs; B joins
  g is Stable 1 [A-1 B-2?]
> B joins
  g is PreparingRebalance 1 [A-1 B-2(joining)]
