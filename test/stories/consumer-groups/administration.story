# a description shows the members, their targets and the last rebalance
> X describes
  X: GROUP_ID_NOT_FOUND, errorMessage Group g not found., groupId g, groupEpoch 0, assignmentEpoch 0
> A enters instance=a rack=odd
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B joins
  B: generationId 3
  info rebalance started: member joined (B-1)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:1+3; B-1@3 nothing waits -> t:0+2]
> X describes
  X: groupId g, groupState Reconciling, groupEpoch 3, assignmentEpoch 3, assignorName uniform, members [memberId A, instanceId a, rackId odd, memberEpoch 2, clientId A, clientHost /127.0.0.1, subscribedTopicNames [t], assignment topicPartitions [topicId AADK_gAAAAAAAAAAAAAAAA, topicName t, partitions [0; 1; 2; 3]], targetAssignment topicPartitions [topicId AADK_gAAAAAAAAAAAAAAAA, topicName t, partitions [1; 3]], memberType 1; memberId B-1, memberEpoch 3, clientId B, clientHost /127.0.0.1, subscribedTopicNames [t], assignment ok, targetAssignment topicPartitions [topicId AADK_gAAAAAAAAAAAAAAAA, topicName t, partitions [0; 2]], memberType 0], lastRebalance timestampMs 1700000000000, memberId B-1, clientId B, clientHost /127.0.0.1, reason member joined
> X describes classic
  X: GROUP_ID_NOT_FOUND, groupId g, groupState Dead, errorMessage Group g is not a classic group.
> X describes classic version=5
  X: groupId g, groupState Dead

# a classic group is not a consumer group
> A joins
  A: generationId 1, leader A-1
  info rebalance started: member joined (A-1)
  g is classic, CompletingRebalance 1 [A-1]
> A syncs A=t:0+1+2+3
  A: gets t:0+1+2+3
  g is classic, Stable 1 [A-1]
> X describes
  X: GROUP_ID_NOT_FOUND, errorMessage Group g is not a consumer group., groupId g, groupEpoch 0, assignmentEpoch 0
> B pings epoch=1
  B: GROUP_ID_NOT_FOUND: Group g is not a consumer group.

# groups are listed by state and type
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> X lists types=Consumer states=stable
  X: [groupId g, protocolType consumer, groupState Stable, groupType consumer]
> X lists types=classic
  X: []
> X lists states=Empty
  X: []

# an administrator removes members with LeaveGroup
> A enters instance=a
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B enters
  B: epoch 3, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B@3 nothing waits -> t:2+3]
> X leaves id=other instance=a
  X: FENCED_INSTANCE_ID
> X leaves id=
  X: ok
  info rebalance started: member left (A)
  g is Assigning 4/3 [B@3 nothing waits -> t:2+3]
> Y leaves id=B
  Y: ok
  info rebalance started: member left (B)
  g is Empty 5/5 []
> Y leaves id=B
  Y: UNKNOWN_MEMBER_ID
