# a classic group becomes a consumer group while its eager member keeps working
> A joins
  A: generationId 1, leader A-1
  info rebalance started: member joined (A-1)
  g is classic, CompletingRebalance 1 [A-1]
> A syncs A=t:0+1+2+3
  A: gets t:0+1+2+3
  g is classic, Stable 1 [A-1]
> B enters
  B: epoch 2, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 2/2 [A-1@1 t:0+1+2+3 -> t:0+1; B@2 nothing waits -> t:2+3]
> A commits t:0 version=7
  A: ok
> A beats
  A: REBALANCE_IN_PROGRESS
> A joins
  A: generationId 2
  g is Reconciling 2/2 [A-1@2 t:0+1; B@2 nothing waits -> t:2+3]
> A syncs
  A: gets t:0+1
> B pings
  B: epoch 2, gets t:2+3
  g is Stable 2/2 [A-1@2 t:0+1; B@2 t:2+3]
> A beats
  A: ok
> A leaves
  A: ok
  info rebalance started: member left (A-1)
  g is Assigning 3/2 [B@2 t:2+3]
> B pings
  B: epoch 3, gets t:0+1+2+3
  g is Stable 3/3 [B@3 t:0+1+2+3]

# a cooperative member revokes in one round and confirms in the next
> A joins
  A: generationId 1, leader A-1
  info rebalance started: member joined (A-1)
  g is classic, CompletingRebalance 1 [A-1]
> A syncs A=t:0+1+2+3
  A: gets t:0+1+2+3
  g is classic, Stable 1 [A-1]
> B enters
  B: epoch 2, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 2/2 [A-1@1 t:0+1+2+3 -> t:0+1; B@2 nothing waits -> t:2+3]
> A joins owns=t:0+1+2+3
  A: generationId 1
  g is Reconciling 2/2 [A-1@1 t:0+1 revokes t:2+3; B@2 nothing waits -> t:2+3]
> A syncs
  A: gets t:0+1
> B pings
  B: epoch 2
> A beats
  A: REBALANCE_IN_PROGRESS
> A joins owns=t:0+1
  A: generationId 2
  g is Reconciling 2/2 [A-1@2 t:0+1; B@2 nothing waits -> t:2+3]
> A syncs
  A: gets t:0+1
> B pings
  B: epoch 2, gets t:2+3
  g is Stable 2/2 [A-1@2 t:0+1; B@2 t:2+3]

# a classic member rejoins once its partitions are free
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B joins version=5
  B: MEMBER_ID_REQUIRED
> B joins version=5
  B: generationId 3
  info rebalance started: member joined (B-1)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B-1@3 nothing waits -> t:2+3]
> B syncs
  B: gets nothing
> B beats
  B: ok
> A pings
  A: epoch 2, gets t:0+1
  g is Reconciling 3/3 [A@2 t:0+1 revokes t:2+3; B-1@3 nothing waits -> t:2+3]
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 t:0+1; B-1@3 nothing waits -> t:2+3]
> B beats
  B: REBALANCE_IN_PROGRESS
> B joins
  B: generationId 3
  g is Stable 3/3 [A@3 t:0+1; B-1@3 t:2+3]
> B syncs
  B: gets t:2+3

# the group becomes classic when its last new member leaves
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B joins
  B: generationId 3
  info rebalance started: member joined (B-1)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B-1@3 nothing waits -> t:2+3]
> B syncs
  B: gets nothing
> A pings
  A: epoch 2, gets t:0+1
  g is Reconciling 3/3 [A@2 t:0+1 revokes t:2+3; B-1@3 nothing waits -> t:2+3]
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 t:0+1; B-1@3 nothing waits -> t:2+3]
> B joins
  B: generationId 3
  g is Stable 3/3 [A@3 t:0+1; B-1@3 t:2+3]
> B syncs
  B: gets t:2+3
> show records
> A exits
  A: epoch -1
  - ConsumerGroupCurrentMemberAssignment g A
  - ConsumerGroupTargetAssignmentMember g A
  - ConsumerGroupMemberMetadata g A
  - ConsumerGroupCurrentMemberAssignment g B-1
  - ConsumerGroupTargetAssignmentMember g B-1
  - ConsumerGroupMemberMetadata g B-1
  - ConsumerGroupTargetAssignmentMetadata g
  - ConsumerGroupPartitionMetadata g
  - ConsumerGroupMetadata g
  + GroupMetadata g
  info rebalance started: member left (A)
  g is classic, PreparingRebalance 3 [B-1]
> B beats
  B: REBALANCE_IN_PROGRESS
> B commits t:2
  B: ok
  + OffsetCommit g t 2
> B joins
  B: generationId 4, leader B-1
  g is classic, CompletingRebalance 4 [B-1]
> B syncs B=t:0+1+2+3
  B: gets t:0+1+2+3
  + GroupMetadata g
  g is classic, Stable 4 [B-1]

# the group becomes classic when its last new member times out
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B joins session=60000
  B: generationId 3
  info rebalance started: member joined (B-1)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B-1@3 nothing waits -> t:2+3]
> B syncs
  B: gets nothing
> time 45s
  info rebalance started: session of member timed out (A)
  g is classic, PreparingRebalance 3 [B-1]

# a new coordinator finishes the rebalance of an interrupted downgrade
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B joins
  B: generationId 3
  info rebalance started: member joined (B-1)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B-1@3 nothing waits -> t:2+3]
> B syncs
  B: gets nothing
> A pings
  A: epoch 2, gets t:0+1
  g is Reconciling 3/3 [A@2 t:0+1 revokes t:2+3; B-1@3 nothing waits -> t:2+3]
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 t:0+1; B-1@3 nothing waits -> t:2+3]
> B joins
  B: generationId 3
  g is Stable 3/3 [A@3 t:0+1; B-1@3 t:2+3]
> B syncs
  B: gets t:2+3
> A exits
  A: epoch -1
  info rebalance started: member left (A)
  g is classic, PreparingRebalance 3 [B-1]
> coordinator restarts
  info rebalance started: the coordinator moved during a rebalance
> B beats
  B: REBALANCE_IN_PROGRESS

# a static member changes its protocol in both directions without a rebalance
> A joins instance=a
  A: generationId 1, leader a-1
  info rebalance started: member joined (a-1)
  g is classic, CompletingRebalance 1 [a-1]
> A syncs A=t:0+1+2+3
  A: gets t:0+1+2+3
  g is classic, Stable 1 [a-1]
> B enters instance=a
  B: epoch 1, gets t:0+1+2+3
  g is Stable 1/1 [B@1 t:0+1+2+3]
> A beats
  A: FENCED_INSTANCE_ID
> B exits temporarily
  B: epoch -2
  g is Reconciling 1/1 [B@-2 t:0+1+2+3]
> C joins instance=a
  C: generationId 1
  g is classic, Stable 1 [a-2]
> C syncs
  C: gets t:0+1+2+3
> C beats
  C: ok

# an upgrade tells members that wait in JoinGroup to rejoin
> A joins
  A: generationId 1, leader A-1
  info rebalance started: member joined (A-1)
  g is classic, CompletingRebalance 1 [A-1]
> A syncs A=t:0+1+2+3
  A: gets t:0+1+2+3
  g is classic, Stable 1 [A-1]
> B joins
  info rebalance started: member joined (B-2)
  g is classic, PreparingRebalance 1 [A-1 B-2(joining)]
> C enters
  B: REBALANCE_IN_PROGRESS
  C: epoch 2, gets nothing
  info rebalance started: the group changed its protocol during a rebalance
  g is Reconciling 2/2 [A-1@1 t:0+1+2+3 -> t:0+1; C@2 nothing waits -> t:2+3]
> B joins
  B: generationId 3
  info rebalance started: member joined (B-2)
  g is Reconciling 3/3 [A-1@1 t:0+1+2+3 -> t:0; B-2@3 nothing waits -> t:1; C@2 nothing waits -> t:2+3]

# an upgrade during a rebalance respects what cooperative members still own
> A joins
  A: generationId 1, leader A-1
  info rebalance started: member joined (A-1)
  g is classic, CompletingRebalance 1 [A-1]
> A syncs A=t:0+1+2+3
  A: gets t:0+1+2+3
  g is classic, Stable 1 [A-1]
> B joins
  info rebalance started: member joined (B-2)
  g is classic, PreparingRebalance 1 [A-1 B-2(joining)]
> A joins owns=t:0+1+2+3
  B: generationId 2, leader A-1
  A: generationId 2, leader A-1
  g is classic, CompletingRebalance 2 [A-1 B-2]
> B syncs
  g is classic, CompletingRebalance 2 [A-1 B-2(syncing)]
> C enters
  B: REBALANCE_IN_PROGRESS
  C: epoch 3, gets nothing
  info rebalance started: the group changed its protocol during a rebalance
  g is Reconciling 3/3 [A-1@2 t:0+1+2+3 -> t:0+1; B-2@2 nothing -> t:2; C@3 nothing waits -> t:3]
> A syncs
  A: REBALANCE_IN_PROGRESS

# an upgrade gives a partition with two classic owners to one of them
> A joins
  A: generationId 1, leader A-1
  info rebalance started: member joined (A-1)
  g is classic, CompletingRebalance 1 [A-1]
> A syncs A=t:0+1+2+3
  A: gets t:0+1+2+3
  g is classic, Stable 1 [A-1]
> B joins
  info rebalance started: member joined (B-2)
  g is classic, PreparingRebalance 1 [A-1 B-2(joining)]
> A joins
  B: generationId 2, leader A-1
  A: generationId 2, leader A-1
  g is classic, CompletingRebalance 2 [A-1 B-2]
> A syncs A=t:0+1+2 B=t:2+3
  A: gets t:0+1+2
  g is classic, Stable 2 [A-1 B-2]
> C enters
  C: epoch 3, gets nothing
  info rebalance started: member joined (C)
  g is Reconciling 3/3 [A-1@2 t:0+1+2 -> t:0+1; B-2@2 t:3; C@3 nothing waits -> t:2]

# an upgrade that fails leaves the classic group as it was
> A joins
  A: generationId 1, leader A-1
  info rebalance started: member joined (A-1)
  g is classic, CompletingRebalance 1 [A-1]
> A syncs A=t:0+1+2+3
  A: gets t:0+1+2+3
  g is classic, Stable 1 [A-1]
> B enters regex=(
  B: INVALID_REGULAR_EXPRESSION: The regular expression is invalid: error parsing regexp: missing closing ): `(`
> log rejects not-enough-replicas
> B enters
  B: not-enough-replicas
  warn records could not be written to a log: the test rejects it
> log accepts
> A beats
  A: ok

# an empty group takes either protocol and keeps its offsets, whatever the policy
> set group.consumer.migration.policy=disabled
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> A commits t:0
  A: ok
> B joins
  B: INCONSISTENT_GROUP_PROTOCOL
> A exits
  A: epoch -1
  info rebalance started: member left (A)
  g is Empty 3/3 []
> C joins id=old
  C: UNKNOWN_MEMBER_ID
> B joins
  B: generationId 1, leader B-1
  info rebalance started: member joined (B-1)
  g is classic, CompletingRebalance 1 [B-1]
> A enters
  A: GROUP_ID_NOT_FOUND: The classic group cannot become a consumer group: group.consumer.migration.policy does not allow it.
> B leaves
  B: ok
  info rebalance started: member left (B-1)
  g is classic, Empty 2 []
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> A fetches
  A: topics [t]

# with the policy upgrade, classic members stay in a consumer group and get all partitions
> set group.consumer.migration.policy=upgrade
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B joins
  B: generationId 3
  info rebalance started: member joined (B-1)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B-1@3 nothing waits -> t:2+3]
> B syncs
  B: gets nothing
> A pings
  A: epoch 2, gets t:0+1
  g is Reconciling 3/3 [A@2 t:0+1 revokes t:2+3; B-1@3 nothing waits -> t:2+3]
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 t:0+1; B-1@3 nothing waits -> t:2+3]
> B joins
  B: generationId 3
  g is Stable 3/3 [A@3 t:0+1; B-1@3 t:2+3]
> B syncs
  B: gets t:2+3
> A exits
  A: epoch -1
  info rebalance started: member left (A)
  g is Assigning 4/3 [B-1@3 t:2+3]
> B beats
  B: REBALANCE_IN_PROGRESS
  g is Reconciling 4/4 [B-1@3 t:2+3 -> t:0+1+2+3]
> B joins
  B: generationId 4
  g is Stable 4/4 [B-1@4 t:0+1+2+3]
> B syncs
  B: gets t:0+1+2+3

# with the policy downgrade, a group does not go back to the consumer protocol
> set group.consumer.migration.policy=DOWNGRADE
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B joins
  B: generationId 3
  info rebalance started: member joined (B-1)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B-1@3 nothing waits -> t:2+3]
> B syncs
  B: gets nothing
> A pings
  A: epoch 2, gets t:0+1
  g is Reconciling 3/3 [A@2 t:0+1 revokes t:2+3; B-1@3 nothing waits -> t:2+3]
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 t:0+1; B-1@3 nothing waits -> t:2+3]
> B joins
  B: generationId 3
  g is Stable 3/3 [A@3 t:0+1; B-1@3 t:2+3]
> B syncs
  B: gets t:2+3
> A exits
  A: epoch -1
  info rebalance started: member left (A)
  g is classic, PreparingRebalance 3 [B-1]
> A enters
  A: GROUP_ID_NOT_FOUND: The classic group cannot become a consumer group: group.consumer.migration.policy does not allow it.

# a group that is too large for the other protocol is not converted
> A joins
  A: generationId 1, leader A-1
  info rebalance started: member joined (A-1)
  g is classic, CompletingRebalance 1 [A-1]
> A syncs A=t:0+1+2+3
  A: gets t:0+1+2+3
  g is classic, Stable 1 [A-1]
> B joins
  info rebalance started: member joined (B-2)
  g is classic, PreparingRebalance 1 [A-1 B-2(joining)]
> A joins
  B: generationId 2, leader A-1
  A: generationId 2, leader A-1
  g is classic, CompletingRebalance 2 [A-1 B-2]
> set group.consumer.max.size=1
> C enters
  C: GROUP_ID_NOT_FOUND: The classic group cannot become a consumer group: it has more members than group.consumer.max.size.
> set group.consumer.max.size=3 group.max.size=1
> C enters
  C: epoch 3, gets nothing
  info rebalance started: the group changed its protocol during a rebalance
  g is Reconciling 3/3 [A-1@2 t:0+1+2+3 -> t:0+1; B-2@2 nothing -> t:2; C@3 nothing waits -> t:3]
> C exits
  C: epoch -1
  info rebalance started: member left (C)
  g is Assigning 4/3 [A-1@2 t:0+1+2+3 -> t:0+1; B-2@2 nothing -> t:2]

# a group is not upgraded if the coordinator cannot understand its members
> A joins type=connect
  A: generationId 1, leader A-1
  info rebalance started: member joined (A-1)
  g is classic, CompletingRebalance 1 [A-1]
> X enters
  X: GROUP_ID_NOT_FOUND: The classic group cannot become a consumer group: its members are not consumers.
> A leaves
  A: ok
  info rebalance started: member left (A-1)
  g is classic, Empty 2 []
> B joins metadata=x
  B: generationId 3, leader B-2
  info rebalance started: member joined (B-2)
  g is classic, CompletingRebalance 3 [B-2]
> X enters
  X: GROUP_ID_NOT_FOUND: The classic group cannot become a consumer group: the subscription or assignment of B-2 is malformed.
> B leaves
  B: ok
  info rebalance started: member left (B-2)
  g is classic, Empty 4 []
> C joins
  C: generationId 5, leader C-3
  info rebalance started: member joined (C-3)
  g is classic, CompletingRebalance 5 [C-3]
> C syncs userData=x
  C: gets nothing
  g is classic, Stable 5 [C-3]
> X enters
  X: GROUP_ID_NOT_FOUND: The classic group cannot become a consumer group: its assignor sends user data, which would be lost.

# a consumer group rejects classic requests that do not fit
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B joins
  B: generationId 3
  info rebalance started: member joined (B-1)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B-1@3 nothing waits -> t:2+3]
> B syncs
  B: gets nothing
> A pings
  A: epoch 2, gets t:0+1
  g is Reconciling 3/3 [A@2 t:0+1 revokes t:2+3; B-1@3 nothing waits -> t:2+3]
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 t:0+1; B-1@3 nothing waits -> t:2+3]
> B joins
  B: generationId 3
  g is Stable 3/3 [A@3 t:0+1; B-1@3 t:2+3]
> B syncs
  B: gets t:2+3
> C joins type=connect
  C: INCONSISTENT_GROUP_PROTOCOL
> C joins protocol=sticky
  C: INCONSISTENT_GROUP_PROTOCOL
> C joins metadata=x
  C: INCONSISTENT_GROUP_PROTOCOL
> C joins session=1
  C: INVALID_SESSION_TIMEOUT
> D joins id=D instance=d
  D: UNKNOWN_MEMBER_ID
> B syncs protocol=sticky
  B: INCONSISTENT_GROUP_PROTOCOL
> B syncs type=connect
  B: INCONSISTENT_GROUP_PROTOCOL
> B syncs epoch=2
  B: ILLEGAL_GENERATION
> B beats epoch=2
  B: ILLEGAL_GENERATION
> B commits t:2 epoch=2
  B: ILLEGAL_GENERATION
> B fetches epoch=2
  B: ILLEGAL_GENERATION
> A beats
  A: UNKNOWN_MEMBER_ID
> X beats
  X: UNKNOWN_MEMBER_ID

# a classic member that does not rejoin in time is removed
> A joins
  A: generationId 1, leader A-1
  info rebalance started: member joined (A-1)
  g is classic, CompletingRebalance 1 [A-1]
> A syncs A=t:0+1+2+3
  A: gets t:0+1+2+3
  g is classic, Stable 1 [A-1]
> B enters
  B: epoch 2, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 2/2 [A-1@1 t:0+1+2+3 -> t:0+1; B@2 nothing waits -> t:2+3]
> A beats
  A: REBALANCE_IN_PROGRESS
> time 9s
> A beats
  A: REBALANCE_IN_PROGRESS
> time 6s
  info rebalance started: member did not finish the rebalance within its rebalance timeout (A-1)
  g is Assigning 3/2 [B@2 nothing waits -> t:2+3]

# a classic member that does not send SyncGroup in time is removed
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B joins
  B: generationId 3
  info rebalance started: member joined (B-1)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B-1@3 nothing waits -> t:2+3]
> time 9s
> B beats
  B: ok
> time 6s
  info rebalance started: member did not finish the rebalance within its rebalance timeout (B-1)
  g is Assigning 4/3 [A@2 t:0+1+2+3 -> t:0+1]

# a classic member keeps its own session timeout with a new coordinator
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B joins
  B: generationId 3
  info rebalance started: member joined (B-1)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B-1@3 nothing waits -> t:2+3]
> B syncs
  B: gets nothing
> A pings
  A: epoch 2, gets t:0+1
  g is Reconciling 3/3 [A@2 t:0+1 revokes t:2+3; B-1@3 nothing waits -> t:2+3]
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 t:0+1; B-1@3 nothing waits -> t:2+3]
> B joins
  B: generationId 3
  g is Stable 3/3 [A@3 t:0+1; B-1@3 t:2+3]
> B syncs
  B: gets t:2+3
> coordinator restarts
> time 10s
  info rebalance started: session of member timed out (B-1)
  g is Assigning 4/3 [A@3 t:0+1]

# a cooperative member that was removed cannot rejoin with its old partitions
> A joins
  A: generationId 1, leader A-1
  info rebalance started: member joined (A-1)
  g is classic, CompletingRebalance 1 [A-1]
> A syncs A=t:0+1+2+3
  A: gets t:0+1+2+3
  g is classic, Stable 1 [A-1]
> B enters
  B: epoch 2, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 2/2 [A-1@1 t:0+1+2+3 -> t:0+1; B@2 nothing waits -> t:2+3]
> time 10s
  info rebalance started: session of member timed out (A-1)
  g is Assigning 3/2 [B@2 nothing waits -> t:2+3]
> B pings
  B: epoch 3, gets t:0+1+2+3
  g is Stable 3/3 [B@3 t:0+1+2+3]
> A joins owns=t:0+1+2+3
  A: UNKNOWN_MEMBER_ID
> A joins id=
  A: generationId 4
  info rebalance started: member joined (A-2)
  g is Reconciling 4/4 [A-2@4 nothing waits -> t:2+3; B@3 t:0+1+2+3 -> t:0+1]

# a group is not upgraded if it subscribes to too many names
> A joins topics=x*10002
  A: generationId 1, leader A-1
  info rebalance started: member joined (A-1)
  g is classic, CompletingRebalance 1 [A-1]
> X enters
  X: INVALID_REQUEST: The group subscribes to over 10000 topics that do not exist. Subscribe with a regular expression.

# the user data of librdkafka's cooperative-sticky assignor does not prevent an upgrade
> A joins protocol=cooperative-sticky
  A: generationId 1, leader A-1
  info rebalance started: member joined (A-1)
  g is classic, CompletingRebalance 1 [A-1]
> A syncs A=t:0+1+2+3 userData=x
  A: gets t:0+1+2+3
  g is classic, Stable 1 [A-1]
> X enters
  X: epoch 2, gets nothing
  info rebalance started: member joined (X)
  g is Reconciling 2/2 [A-1@1 t:0+1+2+3 -> t:0+1; X@2 nothing waits -> t:2+3]

# an upgrade drops assigned partitions that do not exist
> A joins
  A: generationId 1, leader A-1
  info rebalance started: member joined (A-1)
  g is classic, CompletingRebalance 1 [A-1]
> A syncs A=t:-1+0+1+4
  A: gets t:-1+0+1+4
  g is classic, Stable 1 [A-1]
> X enters
  X: epoch 2, gets t:2+3
  info rebalance started: the group changed its protocol during a rebalance
  g is Reconciling 2/2 [A-1@1 t:0+1; X@2 t:2+3]
