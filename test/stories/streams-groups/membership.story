# the first assignment waits for more members, and later ones for the interval
> set group.streams.initial.rebalance.delay.ms=3000 group.streams.assignment.interval.ms=1000
> A joins
  A: epoch 1, gets nothing, status [5 Assignment delayed due to the configured initial rebalance delay.]
  g is Assigning 2/1 [A@1 nothing]
> time 2s
> B joins
  B: epoch 1, gets nothing, status [5 Assignment delayed due to the configured initial rebalance delay.]
  g is Assigning 3/1 [A@1 nothing; B@1 nothing]
> time 1s
  g is Reconciling 3/3 [A@1 nothing -> 0_0,0_2; B@1 nothing -> 0_1,0_3]
> A pings
  A: epoch 3, gets 0_0,0_2
  g is Reconciling 3/3 [A@3 0_0,0_2; B@1 nothing -> 0_1,0_3]
> C joins
  C: epoch 3, gets nothing, status [5 Assignment delayed due to the configured assignment interval.]
  g is Assigning 4/3 [A@3 0_0,0_2; B@1 nothing -> 0_1,0_3; C@3 nothing]
> time 1s
> C pings
  C: epoch 4, gets 0_3
  g is Reconciling 4/4 [A@3 0_0,0_2; B@1 nothing -> 0_1; C@4 0_3]

# the delay starts again when the group has become empty
> group streams.initial.rebalance.delay.ms=3000
> A joins
  A: epoch 1, gets nothing, status [5 Assignment delayed due to the configured initial rebalance delay.]
  g is Assigning 2/1 [A@1 nothing]
> time 2s
> A leaves
  A: epoch -1
  g is Empty 3/3 []
> B joins
  B: epoch 3, gets nothing, status [5 Assignment delayed due to the configured initial rebalance delay.]
  g is Assigning 4/3 [B@3 nothing]
> time 2s
> B pings
  B: epoch 3, status [5 Assignment delayed due to the configured initial rebalance delay.]
> time 1s
  g is Reconciling 4/4 [B@3 nothing -> 0_0,0_1,0_2,0_3]
> B pings
  B: epoch 4, gets 0_0,0_1,0_2,0_3
  g is Stable 4/4 [B@4 0_0,0_1,0_2,0_3]

# an empty group assigns at once, because its assignment epoch has caught up (KAFKA-20442)
> set group.streams.assignment.interval.ms=9000
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> A leaves
  A: epoch -1
  g is Empty 3/3 []
> B joins
  B: epoch 4, gets 0_0,0_1,0_2,0_3
  g is Stable 4/4 [B@4 0_0,0_1,0_2,0_3]

# only a join creates a group or a member
> A pings epoch=1
  A: GROUP_ID_NOT_FOUND: Streams group g not found.
> A leaves
  A: GROUP_ID_NOT_FOUND: Group g not found.
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B pings epoch=2
  B: UNKNOWN_MEMBER_ID: Member B is not a member of group g.
> B leaves
  B: UNKNOWN_MEMBER_ID: Member B is not a member of group g.

# a full group takes only its own members
> set group.streams.max.size=1
> A joins instance=a
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins
  B: GROUP_MAX_SIZE_REACHED: The group is full: group.streams.max.size is 1.
> A leaves temporarily
  A: epoch -2
  g is Reconciling 2/2 [A@-2 0_0,0_1,0_2,0_3]
> C joins instance=a
  C: epoch 3, gets 0_0,0_1,0_2,0_3
  g is Stable 3/3 [C@3 0_0,0_1,0_2,0_3]

# a static member returns to its tasks without a rebalance
> A joins instance=a process=p
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins instance=a
  B: UNRELEASED_INSTANCE_ID: The instance id a still belongs to member A. Give each running client its own group.instance.id. After a crash, wait until the old session has timed out.
> A leaves temporarily
  A: epoch -2
  g is Reconciling 2/2 [A@-2 0_0,0_1,0_2,0_3]
> B joins process=p endpoint=new
  B: epoch 2, gets 0_0,0_1,0_2,0_3, endpoints [new t:0+1+2+3]
  g is Stable 2/2 [B@2 0_0,0_1,0_2,0_3]
> A pings epoch=2
  A: FENCED_INSTANCE_ID: Member B has taken over the instance id a. Give each running client its own group.instance.id.
> C pings instance=c epoch=2
  C: UNKNOWN_MEMBER_ID: Instance id c is unknown.
> B leaves temporarily
  B: epoch -2
  g is Reconciling 2/2 [B@-2 0_0,0_1,0_2,0_3]
> time 45s
  g is Empty 3/3 []

# a static member with a new process does not inherit what that process has
> group streams.num.standby.replicas=1
> A joins instance=a
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins process=p
  B: epoch 3, gets s0_0,s0_1
  g is Reconciling 3/3 [A@2 0_0,0_1,0_2,0_3 -> 0_0,0_1,s0_2,s0_3; B@3 s0_0,s0_1 waits -> 0_2,0_3,s0_0,s0_1]
> A pings
  A: epoch 2, gets 0_0,0_1,s0_2,s0_3
  g is Reconciling 3/3 [A@2 0_0,0_1,s0_2,s0_3 revokes 0_2,0_3; B@3 s0_0,s0_1 waits -> 0_2,0_3,s0_0,s0_1]
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 0_0,0_1,s0_2,s0_3; B@3 s0_0,s0_1 waits -> 0_2,0_3,s0_0,s0_1]
> B pings
  B: epoch 3, gets 0_2,0_3,s0_0,s0_1
  g is Stable 3/3 [A@3 0_0,0_1,s0_2,s0_3; B@3 0_2,0_3,s0_0,s0_1]
> A leaves temporarily
  A: epoch -2
  g is Reconciling 3/3 [A@-2 0_0,0_1,s0_2,s0_3; B@3 0_2,0_3,s0_0,s0_1]
> group streams.assignment.interval.ms=1000
> C joins instance=a process=p
  C: epoch 3, gets nothing, status [5 Assignment delayed due to the configured assignment interval.]
  g is Assigning 4/3 [B@3 0_2,0_3,s0_0,s0_1; C@3 nothing waits -> 0_0,0_1,s0_2,s0_3]
> time 1s
> B pings
  B: epoch 3, gets 0_2,0_3
  g is Reconciling 4/4 [B@3 0_2,0_3 revokes s0_0,s0_1; C@3 nothing waits -> 0_0,0_1]
> B confirms
  B: epoch 4
  g is Reconciling 4/4 [B@4 0_2,0_3; C@3 nothing waits -> 0_0,0_1]
> C pings
  C: epoch 4, gets 0_0,0_1
  g is Stable 4/4 [B@4 0_2,0_3; C@4 0_0,0_1]

# a changed member or setting starts a rebalance, but the order of tags does not
> A joins tags=x,y
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> A pings tags=y,x
  A: epoch 2
> A pings tags=x
  A: epoch 3
  g is Stable 3/3 [A@3 0_0,0_1,0_2,0_3]
> group streams.num.standby.replicas=1
> A pings
  A: epoch 4
  g is Stable 4/4 [A@4 0_0,0_1,0_2,0_3]
> timeline
  reason member joined, by A, result epoch 2, members 1
  reason member changed its clientTags, by A, result epoch 3, members 1
  reason the subscribed topics or the group's assignor changed, result epoch 4, members 1

# only version 1 is told of missing client tags
> group streams.rack.aware.assignment.tags=zone,cluster
> A joins tags=zone
  A: epoch 2, gets 0_0,0_1,0_2,0_3, status [6 Set client.tag.cluster in the application: the group requires these tags.]
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> A pings version=0
  A: epoch 2

# a request to shut down reaches all members until the group is empty
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins
  B: epoch 3, gets nothing
  g is Reconciling 3/3 [A@2 0_0,0_1,0_2,0_3 -> 0_0,0_1; B@3 nothing waits -> 0_2,0_3]
> B leaves shutdown
  B: epoch -1
  g is Assigning 4/3 [A@2 0_0,0_1,0_2,0_3 -> 0_0,0_1]
> A pings
  A: epoch 4, status [4 Member B has asked all instances to stop. Its log has the cause.]
  g is Stable 4/4 [A@4 0_0,0_1,0_2,0_3]
> A leaves
  A: epoch -1
  g is Empty 5/5 []
> A joins
  A: epoch 6, gets 0_0,0_1,0_2,0_3
  g is Stable 6/6 [A@6 0_0,0_1,0_2,0_3]

# a member that is already gone can still ask for a shutdown as it leaves, unless the group is empty
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B pings epoch=2 shutdown
  B: UNKNOWN_MEMBER_ID: Member B is not a member of group g.
> A pings
  A: epoch 2
> B leaves shutdown
  B: UNKNOWN_MEMBER_ID: Member B is not a member of group g.
> A pings
  A: epoch 2, status [4 Member B has asked all instances to stop. Its log has the cause.]
> A leaves
  A: epoch -1
  g is Empty 3/3 []
> B leaves shutdown
  B: UNKNOWN_MEMBER_ID: Member B is not a member of group g.
> A joins
  A: epoch 4, gets 0_0,0_1,0_2,0_3
  g is Stable 4/4 [A@4 0_0,0_1,0_2,0_3]
