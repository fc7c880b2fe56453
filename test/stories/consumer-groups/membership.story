# a member that leaves frees its partitions at once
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
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 t:0+1; B@3 nothing waits -> t:2+3]
> B pings
  B: epoch 3, gets t:2+3
  g is Stable 3/3 [A@3 t:0+1; B@3 t:2+3]
> B exits
  B: epoch -1
  info rebalance started: member left (B)
  g is Assigning 4/3 [A@3 t:0+1]
> A pings
  A: epoch 4, gets t:0+1+2+3
  g is Stable 4/4 [A@4 t:0+1+2+3]
> A exits
  A: epoch -1
  info rebalance started: member left (A)
  g is Empty 5/5 []

# a member without heartbeats is removed after the session timeout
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
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 t:0+1; B@3 nothing waits -> t:2+3]
> B pings
  B: epoch 3, gets t:2+3
  g is Stable 3/3 [A@3 t:0+1; B@3 t:2+3]
> time 44s
> A pings
  A: epoch 3
> time 1s
  info rebalance started: session of member timed out (B)
  g is Assigning 4/3 [A@3 t:0+1]
> B pings
  B: UNKNOWN_MEMBER_ID: Member B is not a member of group g.
> A pings
  A: epoch 4, gets t:0+1+2+3
  g is Stable 4/4 [A@4 t:0+1+2+3]

# in version 0 the coordinator chooses the member id
> A enters id= version=0
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (1)
  g is Stable 2/2 [1@2 t:0+1+2+3]
> A pings
  A: epoch 2

# invalid requests create no group
> A enters id=
  A: INVALID_REQUEST: The member id is empty.
> A enters group=
  A: INVALID_REQUEST: The group id is empty.
> A enters instance=
  A: INVALID_REQUEST: The instance id is empty.
> A enters rack=" " instance=a
  A: INVALID_REQUEST: The rack id is empty.
> B enters rebalance=-1
  B: INVALID_REQUEST: To join, send a rebalance timeout, a subscription and an empty list of partitions.
> B enters owns=t:0
  B: INVALID_REQUEST: To join, send a rebalance timeout, a subscription and an empty list of partitions.
> B pings epoch=0 rebalance=1 owns=
  B: INVALID_REQUEST: To join, send a rebalance timeout, a subscription and an empty list of partitions.
> B pings epoch=-3
  B: INVALID_REQUEST: -3 is not a member epoch.
> B exits temporarily
  B: INVALID_REQUEST: Only a static member can leave temporarily.
> B enters assignor=sticky
  B: UNSUPPORTED_ASSIGNOR: ServerAssignor sticky is not supported. Use one of: uniform, range.
> B enters regex=(
  B: INVALID_REGULAR_EXPRESSION: The regular expression is invalid: error parsing regexp: missing closing ): `(`

# unknown groups and members are rejected
> A pings epoch=1
  A: GROUP_ID_NOT_FOUND: Group g not found.
> A exits
  A: GROUP_ID_NOT_FOUND: Group g not found.
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B pings epoch=2
  B: UNKNOWN_MEMBER_ID: Member B is not a member of group g.
> B exits
  B: UNKNOWN_MEMBER_ID: Member B is not a member of group g.
> C pings epoch=2 instance=c
  C: UNKNOWN_MEMBER_ID: Instance id c is unknown.

# a full group admits only its own members
> set group.consumer.max.size=1
> A enters instance=a
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B enters
  B: GROUP_MAX_SIZE_REACHED: The group is full: group.consumer.max.size is 1.
> C joins
  C: GROUP_MAX_SIZE_REACHED
> A exits temporarily
  A: epoch -2
  g is Reconciling 2/2 [A@-2 t:0+1+2+3]
> D enters instance=a
  D: epoch 2, gets t:0+1+2+3
  g is Stable 2/2 [D@2 t:0+1+2+3]

# a static member gets its partitions back without a rebalance
> A enters instance=a
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B enters instance=a
  B: UNRELEASED_INSTANCE_ID: The instance id a still belongs to member A. Give each running client its own group.instance.id. After a crash, wait until the old session has timed out.
> A exits temporarily
  A: epoch -2
  g is Reconciling 2/2 [A@-2 t:0+1+2+3]
> A pings epoch=2
  A: FENCED_MEMBER_EPOCH: The consumer group member has a greater member epoch (2) than the one known by the group coordinator (-2). The member must abandon all its partitions and rejoin.
> B enters
  B: epoch 2, gets t:0+1+2+3
  g is Stable 2/2 [B@2 t:0+1+2+3]
> A pings epoch=2
  A: FENCED_INSTANCE_ID: Member B has taken over the instance id a. Give each running client its own group.instance.id.
> A exits
  A: FENCED_INSTANCE_ID: Member B has taken over the instance id a. Give each running client its own group.instance.id.
> B exits
  B: epoch -1
  info rebalance started: member left (B)
  g is Empty 3/3 []

# a static member that missed the response can join again
> A enters instance=a
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> A enters
  A: epoch 2, gets t:0+1+2+3

# a static member cannot take the id of another member
> A enters instance=a
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B enters
  B: epoch 3, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B@3 nothing waits -> t:2+3]
> A exits temporarily
  A: epoch -2
  g is Reconciling 3/3 [A@-2 t:0+1+2+3 -> t:0+1; B@3 nothing waits -> t:2+3]
> C enters instance=a id=B
  C: INVALID_REQUEST: Another member has the id B.

# a static member that is away frees what it was revoking, and the rest after its session
> A enters instance=a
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
> A exits temporarily
  A: epoch -2
  g is Reconciling 3/3 [A@-2 t:0+1 revokes nothing; B@3 nothing waits -> t:2+3]
> time 44s
> B pings
  B: epoch 3, gets t:2+3
  g is Reconciling 3/3 [A@-2 t:0+1 revokes nothing; B@3 t:2+3]
> time 1s
  info rebalance started: session of member timed out (A)
  g is Assigning 4/3 [B@3 t:2+3]
> B pings
  B: epoch 4, gets t:0+1+2+3
  g is Stable 4/4 [B@4 t:0+1+2+3]

# the settings of the group replace those of the broker, within its limits
> group consumer.session.timeout.ms=50000 consumer.heartbeat.interval.ms=99000
> A enters
  A: epoch 2, gets t:0+1+2+3, interval 15000
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> time 49s
> time 1s
  info rebalance started: session of member timed out (A)
  g is Empty 3/3 []
