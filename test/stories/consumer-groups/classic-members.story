# a classic member must send exactly its epoch as the generation
> given A enters; B joins; B syncs; A pings; A confirms; B joins
  g is Stable 3/3 [A@3 t:0+1; B-1@3 t:2+3]
> B syncs epoch=2
  B: ILLEGAL_GENERATION
> B syncs epoch=4
  B: ILLEGAL_GENERATION
> B beats epoch=2
  B: ILLEGAL_GENERATION
> B beats epoch=4
  B: ILLEGAL_GENERATION
> B syncs type=consumer protocol=range
  B: gets t:2+3

# from version 4 on, a dynamic member gets its id before it joins, but a static member does not
> given A enters
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B joins version=4
  B: MEMBER_ID_REQUIRED
> C joins version=5 instance=c
  C: generationId 3
  info rebalance started: member joined (c-2)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; c-2@3 nothing waits -> t:2+3]

# a static member stays static if it omits its instance id, and fences other member ids
> given A enters; B joins instance=b
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; b-1@3 nothing waits -> t:2+3]
> C joins id=b-1
  C: generationId 3
> B beats
  B: ok
> B joins
  B: generationId 3
> B joins id=other
  B: FENCED_INSTANCE_ID
> B leaves id=other
  B: FENCED_INSTANCE_ID
> X leaves
  X: UNKNOWN_MEMBER_ID
> X leaves id= instance=b
  X: ok
  info rebalance started: member left (b-1)
  g is Assigning 4/3 [A@2 t:0+1+2+3 -> t:0+1]

# a member without an id may claim partitions, but gets only free ones
> given A enters
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B joins owns=t:2+3,unknown:0
  B: generationId 3
  info rebalance started: member joined (B-1)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B-1@3 nothing waits -> t:2+3]

# each request extends the session, and SyncGroup ends the rebalance timeout
> given A enters; B joins
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B-1@3 nothing waits -> t:2+3]
> timers
  rebalance g B-1 in 15000 ms, session g A in 45000 ms, session g B-1 in 10000 ms
> time 1s
> B syncs
  B: gets nothing
> timers
  session g A in 44000 ms, session g B-1 in 10000 ms
> time 1s
> B beats
  B: ok
> timers
  session g A in 43000 ms, session g B-1 in 10000 ms

# each request to rejoin starts the rebalance timeout once
> given A enters; B joins; B syncs; A pings; A confirms; B joins; B syncs; C enters
  g is Reconciling 4/4 [A@3 t:0+1 -> t:0; B-1@3 t:2+3; C@4 nothing waits -> t:1]
> B beats
  B: REBALANCE_IN_PROGRESS
> time 1s
> B beats
  B: REBALANCE_IN_PROGRESS
> timers
  rebalance g B-1 in 14000 ms, session g A in 44000 ms, session g B-1 in 10000 ms, session g C in 44000 ms
> given B joins; time 1s; D enters
  g is Reconciling 5/5 [A@3 t:0+1 -> t:0; B-1@4 t:2+3 -> t:2; C@4 nothing waits -> t:1; D@5 nothing waits -> t:3]
> B syncs
  B: REBALANCE_IN_PROGRESS
> timers
  rebalance g B-1 in 15000 ms, session g A in 43000 ms, session g B-1 in 9000 ms, session g C in 43000 ms, session g D in 45000 ms

# the heartbeat of a classic member notices new partitions
> given A enters; B joins; B syncs; A pings; A confirms; B joins; B syncs; topic t 6
  B: gets t:2+3
> B beats
  B: REBALANCE_IN_PROGRESS
  info rebalance started: the subscribed topics or the group's assignor changed
  g is Reconciling 4/4 [A@3 t:0+1 -> t:0+1+4; B-1@3 t:2+3 -> t:2+3+5]

# a member that waits for partitions must still rejoin for a new assignment epoch
> given A enters; B joins; B syncs; C enters
  g is Reconciling 4/4 [A@2 t:0+1+2+3 -> t:0; B-1@3 nothing waits -> t:2+3; C@4 nothing waits -> t:1]
> B beats
  B: REBALANCE_IN_PROGRESS

# one protocol in common is enough, and SyncGroup may name any protocol of the member
> given A enters; B joins protocol=sticky,range
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B-1@3 nothing waits -> t:2+3]
> B syncs protocol=range
  B: gets nothing
> C joins protocol=other,range
  C: generationId 4
  info rebalance started: member joined (C-2)
  g is Reconciling 4/4 [A@2 t:0+1+2+3 -> t:0; B-1@3 nothing waits -> t:2+3; C-2@4 nothing waits -> t:1]
> D joins protocol=sticky
  D: INCONSISTENT_GROUP_PROTOCOL

# a group with exactly the maximum size is converted in both directions, with its timers
> given set group.max.size=1 group.consumer.max.size=1; A joins instance=a; A syncs A=t:0+1+2+3
  g is classic, Stable 1 [a-1]
> B enters instance=a
  B: epoch 1, gets t:0+1+2+3
  g is Stable 1/1 [B@1 t:0+1+2+3]
> timers
  session g B in 45000 ms
> B exits temporarily
  B: epoch -2
  g is Reconciling 1/1 [B@-2 t:0+1+2+3]
> C joins instance=a session=7000
  C: generationId 1
  g is classic, Stable 1 [a-2]
> timers
  session g a-2 in 7000 ms
> coordinator restarts
> C syncs
  C: gets t:0+1+2+3

# an upgrade replaces the timers of a classic rebalance
> given A joins; A syncs A=t:0+1+2+3; B joins; C joins version=4; time 1s
  g is classic, PreparingRebalance 1 [A-1 B-2(joining) C-3?]
> D enters
  B: REBALANCE_IN_PROGRESS
  D: epoch 2, gets nothing
  info rebalance started: the group changed its protocol during a rebalance
  g is Reconciling 2/2 [A-1@1 t:0+1+2+3 -> t:0+1; D@2 nothing waits -> t:2+3]
> timers
  session g A-1 in 10000 ms, session g D in 45000 ms

# a group that is upgraded before its first generation has only the new member
> given set group.initial.rebalance.delay.ms=3000; A joins
  g is classic, PreparingRebalance 0 [A-1(joining)]
> B enters
  A: REBALANCE_IN_PROGRESS
  B: epoch 2, gets t:0+1+2+3
  info rebalance started: the group changed its protocol during a rebalance
  g is Stable 2/2 [B@2 t:0+1+2+3]

# a static member that causes a downgrade starts a rebalance if the group has not reached its target
> given A enters instance=a; B joins; B syncs; A exits temporarily
  g is Reconciling 3/3 [A@-2 t:0+1+2+3 -> t:0+1; B-1@3 nothing waits -> t:2+3]
> C joins instance=a
  C: generationId 3
  info rebalance started: the group changed its protocol during a rebalance
  g is classic, PreparingRebalance 3 [B-1 a-2]

# a downgrade keeps the subscriptions and the timeouts of the members
> given topic u 1; A enters; B joins; B syncs; A pings; A confirms; B joins; B syncs; time 1s; A exits
  g is classic, PreparingRebalance 3 [B-1]
> timers
  join g in 15000 ms, session g B-1 in 10000 ms
> X forgets t:0,u:0
  X: topics [name t, partitions [GROUP_SUBSCRIBED_TO_TOPIC, partitionIndex 0]; name u, partitions [partitionIndex 0]]

# a group that is converted twice during a revocation still knows who owns the partitions
> given A joins; A syncs A=t:0+1+2+3; B enters; A joins owns=t:0+1+2+3; B exits
  g is classic, PreparingRebalance 2 [A-1]
> C enters
  C: epoch 3, gets nothing
  info rebalance started: the group changed its protocol during a rebalance
  g is Reconciling 3/3 [A-1@2 t:0+1+2+3 -> t:0+1; C@3 nothing waits -> t:2+3]

# after a downgrade, a member needs no heartbeats while its JoinGroup waits
> given A enters; B joins; C joins session=30000; A exits
  g is classic, PreparingRebalance 4 [B-1 C-2]
> B joins
  g is classic, PreparingRebalance 4 [B-1(joining) C-2]
> time 14s

# an upgrade turns the generation into both epochs of the group
> given A joins instance=a; A syncs; A joins; A syncs A=t:0+1+2+3
  g is classic, Stable 2 [a-1]
> B enters instance=a
  B: epoch 2, gets t:0+1+2+3
  g is Stable 2/2 [B@2 t:0+1+2+3]

# an upgrade by a static member keeps an uneven assignment
> given A joins instance=a; B joins; A joins; A syncs A=t:0+1+2 B=t:3
  g is classic, Stable 2 [a-1 B-2]
> C enters instance=a
  C: epoch 2, gets t:0+1+2
  g is Stable 2/2 [B-2@2 t:3; C@2 t:0+1+2]

# a member that must rejoin again to confirm a revocation gets a new rebalance timeout
> given A joins; A syncs A=t:0+1+2+3; B enters; A beats; A joins owns=t:0+1+2+3; time 1s
  g is Reconciling 2/2 [A-1@1 t:0+1 revokes t:2+3; B@2 nothing waits -> t:2+3]
> A beats
  A: REBALANCE_IN_PROGRESS
> timers
  rebalance g A-1 in 15000 ms, session g A-1 in 10000 ms, session g B in 44000 ms

# the records of an empty consumer group are removed before it becomes a classic group
> given A enters; A exits; show records
  g is Empty 3/3 []
> B joins version=4
  B: MEMBER_ID_REQUIRED
  - ConsumerGroupTargetAssignmentMetadata g
  - ConsumerGroupPartitionMetadata g
  - ConsumerGroupMetadata g
  + GroupMetadata g
  g is classic, Empty 0 [B-1?]
