# a task is revoked from its owner before the new member gets it
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins
  B: epoch 3, gets nothing
  g is Reconciling 3/3 [A@2 0_0,0_1,0_2,0_3 -> 0_0,0_1; B@3 nothing waits -> 0_2,0_3]
> A pings
  A: epoch 2, gets 0_0,0_1
  g is Reconciling 3/3 [A@2 0_0,0_1 revokes 0_2,0_3; B@3 nothing waits -> 0_2,0_3]
> B pings
  B: epoch 3
> A pings
  A: epoch 2
> A pings owns=0_0,0_1,0_2
  A: epoch 2, gets 0_0,0_1
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 0_0,0_1; B@3 nothing waits -> 0_2,0_3]
> B pings
  B: epoch 3, gets 0_2,0_3
  g is Stable 3/3 [A@3 0_0,0_1; B@3 0_2,0_3]
> timeline
  reason member joined, by A, result epoch 2, members 1
  reason member joined, by B, result epoch 3, members 2

# a member changes the role of a task in one response
> group streams.num.standby.replicas=1
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins
  B: epoch 3, gets s0_0,s0_1
  g is Reconciling 3/3 [A@2 0_0,0_1,0_2,0_3 -> 0_0,0_1,s0_2,s0_3; B@3 s0_0,s0_1 waits -> 0_2,0_3,s0_0,s0_1]
> A pings
  A: epoch 2, gets 0_0,0_1,s0_2,s0_3
  g is Reconciling 3/3 [A@2 0_0,0_1,s0_2,s0_3 revokes 0_2,0_3; B@3 s0_0,s0_1 waits -> 0_2,0_3,s0_0,s0_1]
> B pings
  B: epoch 3
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 0_0,0_1,s0_2,s0_3; B@3 s0_0,s0_1 waits -> 0_2,0_3,s0_0,s0_1]
> B pings
  B: epoch 3, gets 0_2,0_3,s0_0,s0_1
  g is Stable 3/3 [A@3 0_0,0_1,s0_2,s0_3; B@3 0_2,0_3,s0_0,s0_1]

# a standby takes over when the owner's session ends
> group streams.num.standby.replicas=1
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins
  B: epoch 3, gets s0_0,s0_1
  g is Reconciling 3/3 [A@2 0_0,0_1,0_2,0_3 -> 0_0,0_1,s0_2,s0_3; B@3 s0_0,s0_1 waits -> 0_2,0_3,s0_0,s0_1]
> A pings
  A: epoch 2, gets 0_0,0_1,s0_2,s0_3
  g is Reconciling 3/3 [A@2 0_0,0_1,s0_2,s0_3 revokes 0_2,0_3; B@3 s0_0,s0_1 waits -> 0_2,0_3,s0_0,s0_1]
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 0_0,0_1,s0_2,s0_3; B@3 s0_0,s0_1 waits -> 0_2,0_3,s0_0,s0_1]
> time 40s
> B pings
  B: epoch 3, gets 0_2,0_3,s0_0,s0_1
  g is Stable 3/3 [A@3 0_0,0_1,s0_2,s0_3; B@3 0_2,0_3,s0_0,s0_1]
> time 5s
  g is Assigning 4/3 [B@3 0_2,0_3,s0_0,s0_1]
> B pings
  B: epoch 4, gets 0_0,0_1,0_2,0_3
  g is Stable 4/4 [B@4 0_0,0_1,0_2,0_3]

# a process never has a task twice, in any role
> group streams.num.standby.replicas=1
> A joins process=p
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins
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
> C joins process=p
  C: epoch 4, gets nothing
  g is Reconciling 4/4 [A@3 0_0,0_1,s0_2,s0_3 -> 0_0,0_1; B@3 0_2,0_3,s0_0,s0_1 -> 0_2,s0_0,s0_1,s0_3; C@4 nothing waits -> 0_3,s0_2]
> B pings
  B: epoch 3, gets 0_2,s0_0,s0_1,s0_3
  g is Reconciling 4/4 [A@3 0_0,0_1,s0_2,s0_3 -> 0_0,0_1; B@3 0_2,s0_0,s0_1,s0_3 revokes 0_3; C@4 nothing waits -> 0_3,s0_2]
> B confirms
  B: epoch 4
  g is Reconciling 4/4 [A@3 0_0,0_1,s0_2,s0_3 -> 0_0,0_1; B@4 0_2,s0_0,s0_1,s0_3; C@4 nothing waits -> 0_3,s0_2]
> C pings
  C: epoch 4
> A pings
  A: epoch 3, gets 0_0,0_1
  g is Reconciling 4/4 [A@3 0_0,0_1 revokes s0_2,s0_3; B@4 0_2,s0_0,s0_1,s0_3; C@4 nothing waits -> 0_3,s0_2]
> A confirms
  A: epoch 4
  g is Reconciling 4/4 [A@4 0_0,0_1; B@4 0_2,s0_0,s0_1,s0_3; C@4 nothing waits -> 0_3,s0_2]
> C pings
  C: epoch 4, gets 0_3,s0_2
  g is Stable 4/4 [A@4 0_0,0_1; B@4 0_2,s0_0,s0_1,s0_3; C@4 0_3,s0_2]
> B pings
  B: epoch 4

# a member that does not revoke in time is removed, also by a new coordinator
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins
  B: epoch 3, gets nothing
  g is Reconciling 3/3 [A@2 0_0,0_1,0_2,0_3 -> 0_0,0_1; B@3 nothing waits -> 0_2,0_3]
> A pings
  A: epoch 2, gets 0_0,0_1
  g is Reconciling 3/3 [A@2 0_0,0_1 revokes 0_2,0_3; B@3 nothing waits -> 0_2,0_3]
> time 20s
> coordinator restarts
> time 29s
> A pings
  A: epoch 2, endpoints []
> time 1s
  g is Assigning 4/3 [B@3 nothing waits -> 0_2,0_3]
> A pings
  A: UNKNOWN_MEMBER_ID: Member A is not a member of group g.
> B pings
  B: epoch 4, gets 0_0,0_1,0_2,0_3, endpoints []
  g is Stable 4/4 [B@4 0_0,0_1,0_2,0_3]

# a second revocation starts with a new epoch
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins
  B: epoch 3, gets nothing
  g is Reconciling 3/3 [A@2 0_0,0_1,0_2,0_3 -> 0_0,0_1; B@3 nothing waits -> 0_2,0_3]
> A pings
  A: epoch 2, gets 0_0,0_1
  g is Reconciling 3/3 [A@2 0_0,0_1 revokes 0_2,0_3; B@3 nothing waits -> 0_2,0_3]
> C joins
  C: epoch 4, gets nothing
  g is Reconciling 4/4 [A@2 0_0,0_1 revokes 0_2,0_3; B@3 nothing waits -> 0_2; C@4 nothing waits -> 0_3]
> D joins
  D: epoch 5, gets nothing
  g is Reconciling 5/5 [A@2 0_0,0_1 revokes 0_2,0_3 -> 0_0; B@3 nothing waits -> 0_2; C@4 nothing waits -> 0_3; D@5 nothing waits -> 0_1]
> time 2s
> A confirms
  A: epoch 3, gets 0_0
  g is Reconciling 5/5 [A@3 0_0 revokes 0_1; B@3 nothing waits -> 0_2; C@4 nothing waits -> 0_3; D@5 nothing waits -> 0_1]
> A confirms
  A: epoch 5
  g is Reconciling 5/5 [A@5 0_0; B@3 nothing waits -> 0_2; C@4 nothing waits -> 0_3; D@5 nothing waits -> 0_1]
> timeline
  reason member joined, by A, result epoch 2, members 1
  reason member joined, by B
  reason member joined, by C
  reason member joined, by D, waited 2000 ms for A

# a member gets back at once what it has just revoked
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins
  B: epoch 3, gets nothing
  g is Reconciling 3/3 [A@2 0_0,0_1,0_2,0_3 -> 0_0,0_1; B@3 nothing waits -> 0_2,0_3]
> A pings
  A: epoch 2, gets 0_0,0_1
  g is Reconciling 3/3 [A@2 0_0,0_1 revokes 0_2,0_3; B@3 nothing waits -> 0_2,0_3]
> B leaves
  B: epoch -1
  g is Assigning 4/3 [A@2 0_0,0_1 revokes 0_2,0_3]
> A confirms
  A: epoch 4, gets 0_0,0_1,0_2,0_3
  g is Stable 4/4 [A@4 0_0,0_1,0_2,0_3]

# a member that missed a response keeps its place and learns its tasks
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins
  B: epoch 3, gets nothing
  g is Reconciling 3/3 [A@2 0_0,0_1,0_2,0_3 -> 0_0,0_1; B@3 nothing waits -> 0_2,0_3]
> A pings
  A: epoch 2, gets 0_0,0_1
  g is Reconciling 3/3 [A@2 0_0,0_1 revokes 0_2,0_3; B@3 nothing waits -> 0_2,0_3]
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 0_0,0_1; B@3 nothing waits -> 0_2,0_3]
> B pings lost
  B: epoch 3, gets 0_2,0_3
  g is Stable 3/3 [A@3 0_0,0_1; B@3 0_2,0_3]
> B pings
  B: epoch 3
> B confirms
  B: epoch 3, gets 0_2,0_3
> A leaves
  A: epoch -1
  g is Assigning 4/3 [B@3 0_2,0_3]
> B pings lost
  B: epoch 4, gets 0_0,0_1,0_2,0_3
  g is Stable 4/4 [B@4 0_0,0_1,0_2,0_3]
> B pings
  B: FENCED_MEMBER_EPOCH: The streams group member has a smaller member epoch (3) than the one known by the group coordinator (4). The member must abandon all its partitions and rejoin.
> B confirms
  B: epoch 4, gets 0_0,0_1,0_2,0_3
> B pings epoch=9
  B: FENCED_MEMBER_EPOCH: The streams group member has a greater member epoch (9) than the one known by the group coordinator (4). The member must abandon all its partitions and rejoin.
> B pings epoch=2 owns=
  B: FENCED_MEMBER_EPOCH: The streams group member has a smaller member epoch (2) than the one known by the group coordinator (4). The member must abandon all its partitions and rejoin.

# missed tasks are sent when the next assignment is there, even if it changes nothing
> group streams.assignment.interval.ms=1000
> topic t deleted
> topic t 1
> A joins topology=t
  A: epoch 2, gets 0_0
  g is Stable 2/2 [A@2 0_0]
> B joins topology=t
  B: epoch 2, gets nothing, status [5 Assignment delayed due to the configured assignment interval.]
  g is Assigning 3/2 [A@2 0_0; B@2 nothing]
> A pings owns=
  A: epoch 2, status [5 Assignment delayed due to the configured assignment interval.]
> time 1s
> B pings
  B: epoch 3
  g is Reconciling 3/3 [A@2 0_0; B@3 nothing]
> A pings
  A: epoch 3, gets 0_0
  g is Stable 3/3 [A@3 0_0; B@3 nothing]
> A pings
  A: epoch 3

# a fenced member joins again under its id (KAFKA-19233)
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> A pings epoch=7
  A: FENCED_MEMBER_EPOCH: The streams group member has a greater member epoch (7) than the one known by the group coordinator (2). The member must abandon all its partitions and rejoin.
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3

# tasks return to their state when the whole application restarts (KAFKA-20719)
> group streams.initial.rebalance.delay.ms=3000
> A joins offsets=0_1:5,0_3:5,0_0:1
  A: epoch 1, gets nothing, status [5 Assignment delayed due to the configured initial rebalance delay.]
  g is Assigning 2/1 [A@1 nothing]
> B joins offsets=0_0:5,0_2:5,7_0:1
  B: epoch 1, gets nothing, status [5 Assignment delayed due to the configured initial rebalance delay.]
  g is Assigning 3/1 [A@1 nothing; B@1 nothing]
> time 3s
  g is Reconciling 3/3 [A@1 nothing -> 0_1,0_3; B@1 nothing -> 0_0,0_2]

# a large assignment is computed on the worker thread
> topic big 5001
> A joins topology=big
  A: epoch 1, gets nothing
  g is Assigning 2/1 [A@1 nothing]
> worker
  g is Reconciling 2/2 [A@1 nothing -> 5001 tasks]
> A pings
  A: epoch 2, gets 5001 tasks
  g is Stable 2/2 [A@2 5001 tasks]
