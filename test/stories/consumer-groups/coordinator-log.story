# the records are in the order that Kafka needs, and a heartbeat without news writes none
> show records
> A enters
  A: epoch 2, gets t:0+1+2+3
  + ConsumerGroupMemberMetadata g A
  + ConsumerGroupMetadata g
  + ConsumerGroupTargetAssignmentMember g A
  + ConsumerGroupTargetAssignmentMetadata g
  + ConsumerGroupCurrentMemberAssignment g A
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> A confirms
  A: epoch 2
> A commits t:0
  A: ok
  + OffsetCommit g t 0
> X deletes
  X: NON_EMPTY_GROUP
> A exits
  A: epoch -1
  - ConsumerGroupCurrentMemberAssignment g A
  - ConsumerGroupTargetAssignmentMember g A
  - ConsumerGroupMemberMetadata g A
  + ConsumerGroupMetadata g
  + ConsumerGroupTargetAssignmentMetadata g
  info rebalance started: member left (A)
  g is Empty 3/3 []
> X deletes
  X: ok
  - OffsetCommit g t 0
  - ConsumerGroupTargetAssignmentMetadata g
  - ConsumerGroupPartitionMetadata g
  - ConsumerGroupMetadata g
  g is gone

# responses wait until the records of the group are committed
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> log holds
> B enters
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B@3 nothing waits -> t:2+3]
> B pings epoch=3
> log commits
  B: epoch 3, gets nothing
  B: epoch 3

# nothing changes if the log rejects the records
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> log rejects not-enough-replicas
> B enters
  B: not-enough-replicas
  warn records could not be written to a log: the test rejects it
> A pings
  A: epoch 2
> time 45s
  warn records could not be written to a log: the test rejects it
> log accepts
> time 500ms
  info rebalance started: session of member timed out (A)
  g is Empty 3/3 []

# a new coordinator continues the rebalance
> A enters regex=t
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B enters
  B: epoch 3, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B@3 nothing waits -> t:2+3]
> A pings
  A: epoch 2, gets t:0+1
  g is Reconciling 3/3 [A@2 t:0+1 revokes t:2+3; B@3 nothing waits -> t:2+3]
> coordinator restarts
> B pings
  B: epoch 3
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 t:0+1; B@3 nothing waits -> t:2+3]
> B pings
  B: epoch 3, gets t:2+3
  g is Stable 3/3 [A@3 t:0+1; B@3 t:2+3]

# a new coordinator starts all timeouts again
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B enters
  B: epoch 3, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B@3 nothing waits -> t:2+3]
> A pings
  A: epoch 2, gets t:0+1
  g is Reconciling 3/3 [A@2 t:0+1 revokes t:2+3; B@3 nothing waits -> t:2+3]
> time 29s
> coordinator restarts
> time 29s
> time 1s
  info rebalance started: member did not finish the rebalance within its rebalance timeout (A)
  g is Assigning 4/3 [B@3 nothing waits -> t:2+3]
> time 15s
  info rebalance started: session of member timed out (B)
  g is Empty 5/5 []
