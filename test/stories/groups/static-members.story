# a static member that restarts causes no rebalance, and its old member id is fenced
> A joins instance=one
  A joins: generationId 1, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [one-1]
> A syncs instance=one assigns=A:t-0
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 1, range [one-1=t-0]
  g is Stable 1 [one-1]
> B joins version=3
  g is PreparingRebalance 1 [one-1 B-2(joining)]
> A joins instance=one
  B joins: generationId 2, protocolType consumer, protocolName range, leader one-1, memberId B-2
  A joins: generationId 2, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>; memberId B-2, metadata <t>]
  g is CompletingRebalance 2 [one-1 B-2]
> A syncs instance=one assigns=A:t-0,B:t-1
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 2, range [one-1=t-0 B-2=t-1]
  g is Stable 2 [one-1 B-2]
> B syncs
  B syncs: protocolType consumer, protocolName range, assignment t-1
> A forgot
> A joins instance=one version=9
  A joins: generationId 2, protocolType consumer, protocolName range, leader one-3, skipAssignment true, memberId one-3, members [memberId B-2, metadata <t>; memberId one-3, groupInstanceId one, metadata <t>]
  + group g generation 2, range [B-2=t-1 one-3=t-0]
  g is Stable 2 [B-2 one-3]
> A syncs instance=one
  A syncs: protocolType consumer, protocolName range, assignment t-0
> A beats instance=one
  A beats: ok
> A beats instance=one id=one-1
  A beats: FENCED_INSTANCE_ID
> A syncs instance=one id=one-1
  A syncs: FENCED_INSTANCE_ID
> A joins instance=one id=one-1
  A joins: FENCED_INSTANCE_ID, memberId one-1
> A commits t-0=1 instance=one id=one-1
  A commits: topics [name t, partitions [FENCED_INSTANCE_ID, partitionIndex 0]]
> A leaves instance=one id=one-1
  A leaves: members [FENCED_INSTANCE_ID, memberId one-1, groupInstanceId one]

# before version 9, a static leader that restarts does not learn that it is the leader
> A joins instance=one version=5
  A joins: generationId 1, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [one-1]
> A syncs instance=one assigns=A:t-0
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 1, range [one-1=t-0]
  g is Stable 1 [one-1]
> A forgot
> A joins instance=one version=8
  A joins: generationId 1, protocolType consumer, protocolName range, leader one-1, memberId one-2
  + group g generation 1, range [one-2=t-0]
  g is Stable 1 [one-2]

# a static follower that restarts causes no rebalance
> A joins instance=one
  A joins: generationId 1, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [one-1]
> B joins instance=two
  g is PreparingRebalance 1 [one-1 two-2(joining)]
> A joins instance=one
  B joins: generationId 2, protocolType consumer, protocolName range, leader one-1, memberId two-2
  A joins: generationId 2, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>; memberId two-2, groupInstanceId two, metadata <t>]
  g is CompletingRebalance 2 [one-1 two-2]
> A syncs instance=one assigns=A:t-0,B:t-1
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 2, range [one-1=t-0 two-2=t-1]
  g is Stable 2 [one-1 two-2]
> B syncs instance=two
  B syncs: protocolType consumer, protocolName range, assignment t-1
> B forgot
> B joins instance=two
  B joins: generationId 2, protocolType consumer, protocolName range, leader one-1, memberId two-3
  + group g generation 2, range [one-1=t-0 two-3=t-1]
  g is Stable 2 [one-1 two-3]
> B syncs instance=two
  B syncs: protocolType consumer, protocolName range, assignment t-1

# a static member that restarts causes a rebalance if the chosen protocol changes
> A joins instance=one protocols=range:t,sticky:t
  A joins: generationId 1, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [one-1]
> A syncs instance=one
  A syncs: protocolType consumer, protocolName range
  + group g generation 1, range [one-1=]
  g is Stable 1 [one-1]
> B joins version=3 protocols=range:t,sticky:t
  g is PreparingRebalance 1 [one-1 B-2(joining)]
> A joins instance=one protocols=range:t,sticky:t
  B joins: generationId 2, protocolType consumer, protocolName range, leader one-1, memberId B-2
  A joins: generationId 2, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>; memberId B-2, metadata <t>]
  g is CompletingRebalance 2 [one-1 B-2]
> A syncs instance=one
  A syncs: protocolType consumer, protocolName range
  + group g generation 2, range [one-1= B-2=]
  g is Stable 2 [one-1 B-2]
> B syncs
  B syncs: protocolType consumer, protocolName range
> A forgot
> A joins instance=one protocols=sticky:t
  g is PreparingRebalance 2 [B-2 one-3(joining)]

# a static member that restarts while the leader computes the assignment causes a rebalance
> A joins instance=one
  A joins: generationId 1, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [one-1]
> B joins instance=two
  g is PreparingRebalance 1 [one-1 two-2(joining)]
> A joins instance=one
  B joins: generationId 2, protocolType consumer, protocolName range, leader one-1, memberId two-2
  A joins: generationId 2, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>; memberId two-2, groupInstanceId two, metadata <t>]
  g is CompletingRebalance 2 [one-1 two-2]
> B syncs instance=two
  g is CompletingRebalance 2 [one-1 two-2(syncing)]
> B forgot
> B joins instance=two
  B syncs: FENCED_INSTANCE_ID
  g is PreparingRebalance 2 [one-1 two-3(joining)]

# a static member that restarts during a rebalance counts only once
> A joins instance=one
  A joins: generationId 1, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [one-1]
> A syncs instance=one
  A syncs: protocolType consumer, protocolName range
  + group g generation 1, range [one-1=]
  g is Stable 1 [one-1]
> B joins instance=two
  g is PreparingRebalance 1 [one-1 two-2(joining)]
> B forgot
> B joins instance=two
  B joins: FENCED_INSTANCE_ID, memberId two-2
  g is PreparingRebalance 1 [one-1 two-3(joining)]
> A joins instance=one
  B joins: generationId 2, protocolType consumer, protocolName range, leader one-1, memberId two-3
  A joins: generationId 2, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>; memberId two-3, groupInstanceId two, metadata <t>]
  g is CompletingRebalance 2 [one-1 two-3]

# static members stay in the group until their session times out
> A joins instance=one session=30000 rebalance=5000
  A joins: generationId 1, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [one-1]
> B joins version=3 session=30000 rebalance=5000
  g is PreparingRebalance 1 [one-1 B-2(joining)]
> A joins instance=one session=30000 rebalance=5000
  B joins: generationId 2, protocolType consumer, protocolName range, leader one-1, memberId B-2
  A joins: generationId 2, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>; memberId B-2, metadata <t>]
  g is CompletingRebalance 2 [one-1 B-2]
> A syncs instance=one assigns=A:t-0,B:t-1
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 2, range [one-1=t-0 B-2=t-1]
  g is Stable 2 [one-1 B-2]
> B syncs
  B syncs: protocolType consumer, protocolName range, assignment t-1
> B joins protocols=range:t+u session=30000 rebalance=5000
  g is PreparingRebalance 2 [one-1 B-2(joining)]
> time 5s
  B joins: generationId 3, protocolType consumer, protocolName range, leader B-2, memberId B-2, members [memberId one-1, groupInstanceId one, metadata <t>; memberId B-2, metadata <t u>]
  g is CompletingRebalance 3 [one-1 B-2]
> B syncs assigns=A:t-0,B:t-1
  B syncs: protocolType consumer, protocolName range, assignment t-1
  + group g generation 3, range [one-1=t-0 B-2=t-1]
  g is Stable 3 [one-1 B-2]
> time 20s
> B beats
  B beats: ok
> time 11s
  g is PreparingRebalance 3 [B-2]

# an unknown group instance id is rejected, and one that belongs to another member fences the client
> A joins instance=one
  A joins: generationId 1, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [one-1]
> A beats instance=two
  A beats: UNKNOWN_MEMBER_ID
> A beats instance=one id=other
  A beats: FENCED_INSTANCE_ID
> B joins version=3
  g is PreparingRebalance 1 [one-1 B-2(joining)]
> B beats instance=one
  B beats: FENCED_INSTANCE_ID

# an administrator can remove static members by group instance id
> A joins instance=one
  A joins: generationId 1, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [one-1]
> A syncs instance=one
  A syncs: protocolType consumer, protocolName range
  + group g generation 1, range [one-1=]
  g is Stable 1 [one-1]
> admin leaves members=one,two
  admin leaves: members [groupInstanceId one; UNKNOWN_MEMBER_ID, groupInstanceId two]
  + group g generation 2 []
  g is Empty 2 []

# a new coordinator has the static members
> A joins instance=one
  A joins: generationId 1, protocolType consumer, protocolName range, leader one-1, memberId one-1, members [memberId one-1, groupInstanceId one, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [one-1]
> A syncs instance=one assigns=A:t-0
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 1, range [one-1=t-0]
  g is Stable 1 [one-1]
> coordinator restarts
  g is Stable 1 [one-1]
> A forgot
> A joins instance=one version=5
  A joins: generationId 1, protocolType consumer, protocolName range, leader one-1, memberId one-2
  + group g generation 1, range [one-2=t-0]
  g is Stable 1 [one-2]
> A syncs instance=one
  A syncs: protocolType consumer, protocolName range, assignment t-0

# a static member that returns with a longer session timeout gets it at once
> A joins instance=a
  A joins: generationId 1, protocolType consumer, protocolName range, leader a-1, memberId a-1, members [memberId a-1, groupInstanceId a, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [a-1]
> A syncs instance=a assigns=A:t-0
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 1, range [a-1=t-0]
  g is Stable 1 [a-1]
> B joins instance=a session=30000
  B joins: generationId 1, protocolType consumer, protocolName range, leader a-2, skipAssignment true, memberId a-2, members [memberId a-2, groupInstanceId a, metadata <t>]
  + group g generation 1, range [a-2=t-0]
  g is Stable 1 [a-2]
> time 29s
> time 1s
  + group g generation 2 []
  g is Empty 2 []

# a static member that returns with a shorter session timeout gets it at once
> A joins instance=a session=30000
  A joins: generationId 1, protocolType consumer, protocolName range, leader a-1, memberId a-1, members [memberId a-1, groupInstanceId a, metadata <t>]
  + group g generation 0 []
  g is CompletingRebalance 1 [a-1]
> A syncs instance=a assigns=A:t-0
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 1, range [a-1=t-0]
  g is Stable 1 [a-1]
> B joins instance=a session=6000
  B joins: generationId 1, protocolType consumer, protocolName range, leader a-2, skipAssignment true, memberId a-2, members [memberId a-2, groupInstanceId a, metadata <t>]
  + group g generation 1, range [a-2=t-0]
  g is Stable 1 [a-2]
> time 6s
  + group g generation 2 []
  g is Empty 2 []
