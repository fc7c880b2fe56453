# offsets are returned as they were committed, and missing metadata becomes an empty string
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> A syncs
  A syncs: protocolType consumer, protocolName range
  + group g generation 1, range [A-1=]
  g is Stable 1 [A-1]
> A commits t-0=5 t-1=-2 metadata=here
  A commits: topics [name t, partitions [partitionIndex 0]; name t, partitions [partitionIndex 1]]
  + offset g t-0 5 "here"
  + offset g t-1 -2 "here"
> A commits t-2=-1 epoch=4
  A commits: topics [name t, partitions [partitionIndex 2]]
  + offset g t-2 -1
> A fetches t-0 t-1 t-2 t-3
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 5, committedLeaderEpoch -1, metadata here]; name t, partitions [partitionIndex 1, committedOffset -2, committedLeaderEpoch -1, metadata here]; name t, partitions [partitionIndex 2, committedOffset -1, committedLeaderEpoch 4]; name t, partitions [partitionIndex 3, committedOffset -1, committedLeaderEpoch -1]]
> A fetches
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 5, committedLeaderEpoch -1, metadata here; partitionIndex 1, committedOffset -2, committedLeaderEpoch -1, metadata here; partitionIndex 2, committedOffset -1, committedLeaderEpoch 4]]
> B fetches group=unknown t-0
  B fetches: groupId unknown, topics [name t, partitions [partitionIndex 0, committedOffset -1, committedLeaderEpoch -1]]
> B fetches group=unknown
  B fetches: groupId unknown

# a consumer without a generation can commit offsets for an empty group
> A commits t-0=5
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 5
  g is Empty 0 []
> A fetches t-0
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 5, committedLeaderEpoch -1]]
> A describes
  A describes: groupId g, groupState Empty
> A lists
  A lists: [groupId g, groupState Empty, groupType classic]
> A commits t-0=6
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 6
> A commits t-0=7 id=somebody
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 7
> A commits t-0=7 generation=0 id=somebody
  A commits: topics [name t, partitions [UNKNOWN_MEMBER_ID, partitionIndex 0]]

# a commit with a generation fails if the group does not exist
> A commits t-0=5 generation=1 id=A version=8
  A commits: topics [name t, partitions [ILLEGAL_GENERATION, partitionIndex 0]]
> A commits t-0=5 generation=1 id=A version=9
  A commits: topics [name t, partitions [GROUP_ID_NOT_FOUND, partitionIndex 0]]
> A fetches t-0
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset -1, committedLeaderEpoch -1]]

# only members of the current generation can commit
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> A commits t-0=1
  A commits: topics [name t, partitions [REBALANCE_IN_PROGRESS, partitionIndex 0]]
> A syncs
  A syncs: protocolType consumer, protocolName range
  + group g generation 1, range [A-1=]
  g is Stable 1 [A-1]
> A commits t-0=1 generation=7
  A commits: topics [name t, partitions [ILLEGAL_GENERATION, partitionIndex 0]]
> A commits t-0=1 id=somebody
  A commits: topics [name t, partitions [UNKNOWN_MEMBER_ID, partitionIndex 0]]
> A commits t-0=1 generation=-1 id=
  A commits: topics [name t, partitions [UNKNOWN_MEMBER_ID, partitionIndex 0]]
> A commits t-0=1 generation=-1
  A commits: topics [name t, partitions [ILLEGAL_GENERATION, partitionIndex 0]]
> A commits t-0=1 instance=one
  A commits: topics [name t, partitions [UNKNOWN_MEMBER_ID, partitionIndex 0]]
> A commits t-0=1
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 1

# the limit for metadata applies to each partition separately
> A commits t-0=1 metadata=x*4097
  A commits: topics [name t, partitions [OFFSET_METADATA_TOO_LARGE, partitionIndex 0]]
> A commits t-0=1 metadata=x*4
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 1 "xxxx"
  g is Empty 0 []

# an offset of a deleted topic is not returned for a new topic with the same name
> A commits t-0=1 topicId=AAAAAAAAAAAAAAAAAAAAAQ
  A commits: topics [name t, topicId AAAAAAAAAAAAAAAAAAAAAQ, partitions [partitionIndex 0]]
  + offset g t-0 1
  g is Empty 0 []
> A fetches t-0 topicId=AAAAAAAAAAAAAAAAAAAAAQ
  A fetches: groupId g, topics [name t, topicId AAAAAAAAAAAAAAAAAAAAAQ, partitions [partitionIndex 0, committedOffset 1, committedLeaderEpoch -1]]
> A fetches t-0 topicId=AAAAAAAAAAAAAAAAAAAAAg
  A fetches: groupId g, topics [name t, topicId AAAAAAAAAAAAAAAAAAAAAg, partitions [partitionIndex 0, committedOffset -1, committedLeaderEpoch -1]]
> A fetches t-0
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 1, committedLeaderEpoch -1]]

# a new coordinator has the committed offsets
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> A syncs assigns=A:t-0
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 1, range [A-1=t-0]
  g is Stable 1 [A-1]
> A commits t-0=5
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 5
> coordinator restarts
  g is Stable 1 [A-1]
> A fetches
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 5, committedLeaderEpoch -1]]
> A beats
  A beats: ok
> A commits t-0=6
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 6
> time 11s
  + group g generation 2 []
  g is Empty 2 []
> A fetches
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 6, committedLeaderEpoch -1]]

# OffsetDelete deletes only offsets of topics to which the group is not subscribed
> A joins version=3 protocols=range:t
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> A syncs
  A syncs: protocolType consumer, protocolName range
  + group g generation 1, range [A-1=]
  g is Stable 1 [A-1]
> A commits t-0=5 u-0=6 u-1=7
  A commits: topics [name t, partitions [partitionIndex 0]; name u, partitions [partitionIndex 0]; name u, partitions [partitionIndex 1]]
  + offset g t-0 5
  + offset g u-0 6
  + offset g u-1 7
> B forgets t-0 u-0 u-5
  B forgets: topics [name t, partitions [GROUP_SUBSCRIBED_TO_TOPIC, partitionIndex 0]; name u, partitions [partitionIndex 0]; name u, partitions [partitionIndex 5]]
  - offset g u-0
> B fetches
  B fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 5, committedLeaderEpoch -1]; name u, partitions [partitionIndex 1, committedOffset 7, committedLeaderEpoch -1]]
> B forgets u-1 group=
  B forgets: INVALID_GROUP_ID
> B forgets u-1 group=unknown
  B forgets: GROUP_ID_NOT_FOUND

# OffsetDelete fails while the group has members that are not consumers
> A joins version=3 type=connect protocols=c:t
  A joins: generationId 1, protocolType connect, protocolName c, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> A syncs
  A syncs: protocolType connect, protocolName c
  + group g generation 1, c [A-1=]
  g is Stable 1 [A-1]
> A commits t-0=5
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 5
> B forgets t-0
  B forgets: NON_EMPTY_GROUP
> A leaves
  A leaves: members [memberId A-1]
  + group g generation 2 []
  g is Empty 2 []
> B forgets t-0
  B forgets: topics [name t, partitions [partitionIndex 0]]
  - offset g t-0
> B fetches
  B fetches: groupId g

# the offsets of a deleted topic are removed
> A commits t-0=5 u-0=6 topicId=AAAAAAAAAAAAAAAAAAAAAQ
  A commits: topics [name t, topicId AAAAAAAAAAAAAAAAAAAAAQ, partitions [partitionIndex 0]; name u, topicId AAAAAAAAAAAAAAAAAAAAAQ, partitions [partitionIndex 0]]
  + offset g t-0 5
  + offset g u-0 6
  g is Empty 0 []
> B commits t-0=7 group=h
  B commits: topics [name t, partitions [partitionIndex 0]]
  + offset h t-0 7
  h is Empty 0 []
> C commits t-0=8 group=i topicId=AAAAAAAAAAAAAAAAAAAAAg
  C commits: topics [name t, topicId AAAAAAAAAAAAAAAAAAAAAg, partitions [partitionIndex 0]]
  + offset i t-0 8
  i is Empty 0 []
> topic t id=AAAAAAAAAAAAAAAAAAAAAQ
  topic t deleted: false
  - offset g t-0
  - offset h t-0
> A fetches
  A fetches: groupId g, topics [name u, partitions [partitionIndex 0, committedOffset 6, committedLeaderEpoch -1]]
> C fetches group=i
  C fetches: groupId i, topics [name t, partitions [partitionIndex 0, committedOffset 8, committedLeaderEpoch -1]]

# offsets of a group that never had members expire after the retention time since their commit
> set offsets.retention.minutes=1440
> A commits t-0=5
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 5
  g is Empty 0 []
> time 12h
> A commits t-1=6
  A commits: topics [name t, partitions [partitionIndex 1]]
  + offset g t-1 6
> time 12h
  - offset g t-0
> time 10min
> A fetches
  A fetches: groupId g, topics [name t, partitions [partitionIndex 1, committedOffset 6, committedLeaderEpoch -1]]
> time 12h
  - offset g t-1
  - group g
  g is gone
> A lists
  A lists: []

# offsets expire after the retention time since the group became empty
> set offsets.retention.minutes=1440
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> A syncs
  A syncs: protocolType consumer, protocolName range
  + group g generation 1, range [A-1=]
  g is Stable 1 [A-1]
> A commits t-0=5
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 5
> A leaves
  A leaves: members [memberId A-1]
  + group g generation 2 []
  g is Empty 2 []
> time 12h
> A fetches
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 5, committedLeaderEpoch -1]]
> time 12h
  - offset g t-0
  - group g
  g is gone
> time 10min
> A lists
  A lists: []

# offsets of a group with members expire if no member is subscribed to their topic
> set offsets.retention.minutes=60
> A joins version=3 protocols=range:t session=1800000
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> A syncs
  A syncs: protocolType consumer, protocolName range
  + group g generation 1, range [A-1=]
  g is Stable 1 [A-1]
> A commits t-0=5 u-0=6
  A commits: topics [name t, partitions [partitionIndex 0]; name u, partitions [partitionIndex 0]]
  + offset g t-0 5
  + offset g u-0 6
> time 25min
> A beats
  A beats: ok
> time 25min
> A beats
  A beats: ok
> time 20min
  - offset g u-0

# offsets do not expire while the topics of the members are unknown
> set offsets.retention.minutes=10
> A joins version=3 type=connect protocols=c:t session=1800000
  A joins: generationId 1, protocolType connect, protocolName c, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> A syncs
  A syncs: protocolType connect, protocolName c
  + group g generation 1, c [A-1=]
  g is Stable 1 [A-1]
> A commits t-0=5 u-0=6
  A commits: topics [name t, partitions [partitionIndex 0]; name u, partitions [partitionIndex 0]]
  + offset g t-0 5
  + offset g u-0 6
> time 25min

# a commit can have its own retention time
> A commits t-0=5 retention=3600000 version=4
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 5 (version 1)
  g is Empty 0 []
> time 50min
> A fetches
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 5, committedLeaderEpoch -1]]
> time 10min
  - offset g t-0
  - group g
  g is gone
> A fetches
  A fetches: groupId g

# an offset whose retention time exceeds the greatest timestamp never expires
> A commits t-0=5 retention=9223372036854775807 version=4
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 5 (version 1)
  g is Empty 0 []
> set offsets.retention.minutes=1
> time 1h
> A fetches
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 5, committedLeaderEpoch -1]]

# an empty group without offsets is removed at the next check
> A joins version=3
  A joins: generationId 1, protocolType consumer, protocolName range, leader A-1, memberId A-1, members [memberId A-1, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [A-1]
> A leaves
  A leaves: members [memberId A-1]
  + group g generation 2 []
  g is Empty 2 []
> time 10min
  - group g
  g is gone
> A lists
  A lists: []

# the newest commit wins, even if its offset is lower
> given A commits t-0=9; A commits t-0=2
  + offset g t-0 2
> A fetches
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 2, committedLeaderEpoch -1]]

# metadata may be as long as the limit
> set offset.metadata.max.bytes=4
> A commits t-0=1 metadata=x*5
  A commits: topics [name t, partitions [OFFSET_METADATA_TOO_LARGE, partitionIndex 0]]
> A commits t-0=1 metadata=x*4
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 1 "xxxx"
  g is Empty 0 []

# an offset without a topic id is returned for any topic of that name
> given A commits t-0=1
  g is Empty 0 []
> A fetches t-0 topicId=AAAAAAAAAAAAAAAAAAAAAQ
  A fetches: groupId g, topics [name t, topicId AAAAAAAAAAAAAAAAAAAAAQ, partitions [partitionIndex 0, committedOffset 1, committedLeaderEpoch -1]]

# consumers count as subscribed to every topic until they have chosen a protocol
> given set group.initial.rebalance.delay.ms=3000; X commits u-0=1; A joins version=3
  g is PreparingRebalance 0 [A-1(joining)]
> X forgets u-0
  X forgets: topics [name u, partitions [GROUP_SUBSCRIBED_TO_TOPIC, partitionIndex 0]]

# the retention time of an old offset starts when its group becomes empty, also for a new coordinator
> given set offsets.retention.minutes=20; A joins version=3 session=1800000; A syncs; A commits t-0=1
  + offset g t-0 1
> given time 20min; A leaves; coordinator restarts
  g is Empty 2 []
> time 10min
> time 10min
  - offset g t-0
  - group g
  g is gone

# no offset expires during a rebalance
> given set offsets.retention.minutes=1; X commits u-0=1; A joins version=3 session=1800000
  g is CompletingRebalance 1 [A-1]
> time 10min
> A syncs
  A syncs: protocolType consumer, protocolName range
  + group g generation 1, range [A-1=]
  g is Stable 1 [A-1]
> time 10min
  - offset g u-0

# a group without offsets is not removed while a client is about to join
> A joins session=900000
  A joins: MEMBER_ID_REQUIRED, memberId A-1
  + group g generation 0 []
  g is Empty 0 [A-1?]
> time 10min
> time 10min
  - group g
  g is gone

# a new coordinator knows the topics to which the members are subscribed
> given A joins version=3; A syncs; A commits t-0=1 u-0=1; coordinator restarts
  g is Stable 1 [A-1]
> X forgets t-0 u-0
  X forgets: topics [name t, partitions [GROUP_SUBSCRIBED_TO_TOPIC, partitionIndex 0]; name u, partitions [partitionIndex 0]]
  - offset g u-0
