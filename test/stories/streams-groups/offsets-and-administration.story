# an older epoch may commit for the tasks that the member has had since then (KAFKA-19779)
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins
  B: epoch 3, gets nothing
  g is Reconciling 3/3 [A@2 0_0,0_1,0_2,0_3 -> 0_0,0_1; B@3 nothing waits -> 0_2,0_3]
> A pings
  A: epoch 2, gets 0_0,0_1
  g is Reconciling 3/3 [A@2 0_0,0_1 revokes 0_2,0_3; B@3 nothing waits -> 0_2,0_3]
> A commits t-3
  A: ok
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 0_0,0_1; B@3 nothing waits -> 0_2,0_3]
> A commits t-0 epoch=2
  A: ok
> A commits t-3 epoch=2
  A: STALE_MEMBER_EPOCH
> A commits store-0 epoch=2
  A: STALE_MEMBER_EPOCH
> A commits t-3
  A: ok
> A commits t-0 epoch=4
  A: STALE_MEMBER_EPOCH
> B leaves
  B: epoch -1
  g is Assigning 4/3 [A@3 0_0,0_1]
> A pings
  A: epoch 4, gets 0_0,0_1,0_2,0_3
  g is Stable 4/4 [A@4 0_0,0_1,0_2,0_3]
> coordinator restarts
> A commits t-0 epoch=2 transactional
  A: ok
> A commits t-3 epoch=3 transactional version=6
  A: STALE_MEMBER_EPOCH
> A commits t-3 epoch=3 transactional version=5
  A: ILLEGAL_GENERATION

# only members commit, with a new version, unless the group is empty
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> A commits t-0 version=8
  A: UNSUPPORTED_VERSION
> B commits t-0 epoch=2
  B: UNKNOWN_MEMBER_ID
> B commits t-0 id=
  B: UNKNOWN_MEMBER_ID
> B commits t-0 id= transactional
  B: ok
> A leaves
  A: epoch -1
  g is Empty 3/3 []
> B commits t-0 id=
  B: ok

# a fetch with a member id needs the exact epoch
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> A commits t-0
  A: ok
> A fetches
  A: topics [t]
> A fetches epoch=1
  A: STALE_MEMBER_EPOCH
> B fetches epoch=2
  B: UNKNOWN_MEMBER_ID
> B fetches id=
  B: topics [t]

# offsets of inputs stay while the group has members, and then expire with it
> set offsets.retention.minutes=1 group.streams.session.timeout.ms=3600000
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> A commits t-0
  A: ok
> A commits store-0
  A: ok
> A forgets t-0
  A: topics [name t, partitions [GROUP_SUBSCRIBED_TO_TOPIC, partitionIndex 0]]
> A forgets other-0
  A: topics [name other, partitions [partitionIndex 0]]
> time 10min
> A fetches
  A: topics [t]
> A leaves
  A: epoch -1
  g is Empty 3/3 []
> time 10min
  g is gone

# the records are those of Kafka, in its order
> show records
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  + StreamsGroupMemberMetadata g A
  + StreamsGroupTopology g
  + StreamsGroupMetadata g
  + StreamsGroupTargetAssignmentMember g A
  + StreamsGroupTargetAssignmentMetadata g
  + StreamsGroupCurrentMemberAssignment g A
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> A deletes
  A: NON_EMPTY_GROUP
> A commits t-0
  A: ok
  + OffsetCommit g t 0
> A leaves
  A: epoch -1
  - StreamsGroupCurrentMemberAssignment g A
  - StreamsGroupTargetAssignmentMember g A
  - StreamsGroupMemberMetadata g A
  + StreamsGroupMetadata g
  + StreamsGroupTargetAssignmentMetadata g
  g is Empty 3/3 []
> A deletes
  A: ok
  - OffsetCommit g t 0
  - StreamsGroupTargetAssignmentMetadata g
  - StreamsGroupMetadata g
  - StreamsGroupTopology g
  g is gone

# an empty group changes its protocol in both directions and keeps its offsets (KAFKA-20254)
> classic X joins version=3
  X joins: generationId 1, protocolType consumer, protocolName range, leader X-1, memberId X-1, members [memberId X-1, metadata <t>]
  g is classic
> classic X syncs
  X syncs: protocolType consumer, protocolName range
  warn leader sent no assignment for some members: undefined
> classic X commits t-0=5
  X commits: topics [name t, partitions [partitionIndex 0]]
> A joins
  A: GROUP_ID_NOT_FOUND: Group g is not a streams group.
> classic X leaves
  X leaves: members [memberId X-1]
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> A fetches
  A: topics [t]
> classic Y joins version=3
  Y joins: INCONSISTENT_GROUP_PROTOCOL
> A leaves
  A: epoch -1
  g is Empty 3/3 []
> classic Y joins version=3
  Y joins: generationId 1, protocolType consumer, protocolName range, leader Y-2, memberId Y-2, members [memberId Y-2, metadata <t>]
  g is classic
> B fetches id=
  B: topics [t]

# a description has the sizes of internal topics once the group is ready (KAFKA-19730)
> A describes
  A: GROUP_ID_NOT_FOUND, errorMessage Group g not found., groupId g, groupEpoch 0, assignmentEpoch 0
> A joins topology=t,+s offsets=0_1:7
  A: epoch 2, gets nothing, status [3 Internal topics are missing: s], creates [s:4]
  g is NotReady 2/2 [A@2 nothing]
> A describes
  A: groupId g, groupState NotReady, groupEpoch 2, assignmentEpoch 2, topology epoch 0, subtopologies [subtopologyId 0, sourceTopics [t], stateChangelogTopics [name s, partitions 0, replicationFactor 0]], members [memberId A, clientId A, clientHost /127.0.0.1, rebalanceTimeoutMs 30000, topologyEpoch 0, processId A, memberEpoch 2, taskOffsets [subtopologyId 0, partition 1, offset 7], assignment ok, targetAssignment ok], assignorName sticky
> topic s 4
> A pings
  A: epoch 3, gets 0_0,0_1,0_2,0_3
  g is Stable 3/3 [A@3 0_0,0_1,0_2,0_3]
> A describes
  A: groupId g, groupState Stable, groupEpoch 3, assignmentEpoch 3, topology epoch 0, subtopologies [subtopologyId 0, sourceTopics [t], stateChangelogTopics [name s, partitions 4, replicationFactor 0]], members [memberId A, clientId A, clientHost /127.0.0.1, rebalanceTimeoutMs 30000, topologyEpoch 0, processId A, memberEpoch 3, taskOffsets [subtopologyId 0, partition 1, offset 7], assignment activeTasks [subtopologyId 0, partitions [0; 1; 2; 3]], targetAssignment activeTasks [subtopologyId 0, partitions [0; 1; 2; 3]]], assignorName sticky
> A lists types=streams
  A: [groupId g, protocolType streams, groupState Stable, groupType streams]
> A lists types=consumer
  A: []
