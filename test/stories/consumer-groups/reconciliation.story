# a partition is revoked from its owner before the new member gets it
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B enters
  B: epoch 3, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B@3 nothing waits -> t:2+3]
> B pings
  B: epoch 3
> A pings
  A: epoch 2, gets t:0+1
  g is Reconciling 3/3 [A@2 t:0+1 revokes t:2+3; B@3 nothing waits -> t:2+3]
> A pings owns=t:0+1+2
  A: epoch 2
> B pings
  B: epoch 3
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 t:0+1; B@3 nothing waits -> t:2+3]
> B pings
  B: epoch 3, gets t:2+3
  g is Stable 3/3 [A@3 t:0+1; B@3 t:2+3]

# a member gets each partition as soon as it is free
> topic t 6
> A enters
  A: epoch 2, gets t:0+1+2+3+4+5
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3+4+5]
> B enters
  B: epoch 3, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3+4+5 -> t:0+1+2; B@3 nothing waits -> t:3+4+5]
> A pings
  A: epoch 2, gets t:0+1+2
  g is Reconciling 3/3 [A@2 t:0+1+2 revokes t:3+4+5; B@3 nothing waits -> t:3+4+5]
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 t:0+1+2; B@3 nothing waits -> t:3+4+5]
> B pings
  B: epoch 3, gets t:3+4+5
  g is Stable 3/3 [A@3 t:0+1+2; B@3 t:3+4+5]
> C enters
  C: epoch 4, gets nothing
  info rebalance started: member joined (C)
  g is Reconciling 4/4 [A@3 t:0+1+2 -> t:0+1; B@3 t:3+4+5 -> t:3+4; C@4 nothing waits -> t:2+5]
> A pings
  A: epoch 3, gets t:0+1
  g is Reconciling 4/4 [A@3 t:0+1 revokes t:2; B@3 t:3+4+5 -> t:3+4; C@4 nothing waits -> t:2+5]
> A confirms
  A: epoch 4
  g is Reconciling 4/4 [A@4 t:0+1; B@3 t:3+4+5 -> t:3+4; C@4 nothing waits -> t:2+5]
> C pings
  C: epoch 4, gets t:2
  g is Reconciling 4/4 [A@4 t:0+1; B@3 t:3+4+5 -> t:3+4; C@4 t:2 waits -> t:2+5]
> B pings
  B: epoch 3, gets t:3+4
  g is Reconciling 4/4 [A@4 t:0+1; B@3 t:3+4 revokes t:5; C@4 t:2 waits -> t:2+5]
> B confirms
  B: epoch 4
  g is Reconciling 4/4 [A@4 t:0+1; B@4 t:3+4; C@4 t:2 waits -> t:2+5]
> C pings
  C: epoch 4, gets t:2+5
  g is Stable 4/4 [A@4 t:0+1; B@4 t:3+4; C@4 t:2+5]

# a member that has revoked partitions revokes more if its target has shrunk again
> topic t 6
> A enters
  A: epoch 2, gets t:0+1+2+3+4+5
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3+4+5]
> B enters
  B: epoch 3, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3+4+5 -> t:0+1+2; B@3 nothing waits -> t:3+4+5]
> A pings
  A: epoch 2, gets t:0+1+2
  g is Reconciling 3/3 [A@2 t:0+1+2 revokes t:3+4+5; B@3 nothing waits -> t:3+4+5]
> C enters
  C: epoch 4, gets nothing
  info rebalance started: member joined (C)
  g is Reconciling 4/4 [A@2 t:0+1+2 revokes t:3+4+5 -> t:0+1; B@3 nothing waits -> t:3+4; C@4 nothing waits -> t:2+5]
> A confirms
  A: epoch 2, gets t:0+1
  g is Reconciling 4/4 [A@2 t:0+1 revokes t:2; B@3 nothing waits -> t:3+4; C@4 nothing waits -> t:2+5]
> A confirms
  A: epoch 4
  g is Reconciling 4/4 [A@4 t:0+1; B@3 nothing waits -> t:3+4; C@4 nothing waits -> t:2+5]

# a member gets back what it has revoked if the other member has left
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
> B exits
  B: epoch -1
  info rebalance started: member left (B)
  g is Assigning 4/3 [A@2 t:0+1 revokes t:2+3]
> A pings
  A: epoch 2
  g is Reconciling 4/4 [A@2 t:0+1 revokes t:2+3 -> t:0+1+2+3]
> A confirms
  A: epoch 4, gets t:0+1+2+3
  g is Stable 4/4 [A@4 t:0+1+2+3]

# a member first revokes and then waits, and revokes again while it waits
> topic u 2
> A enters topics=t
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B enters topics=u
  B: epoch 3, gets u:0+1
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3; B@3 u:0+1]
> A pings topics=u
  A: epoch 2, gets nothing
  info rebalance started: member changed its subscription (A)
  g is Reconciling 4/4 [A@2 nothing revokes t:0+1+2+3 -> u:1; B@3 u:0+1 -> u:0]
> A confirms
  A: epoch 4
  g is Reconciling 4/4 [A@4 nothing waits -> u:1; B@3 u:0+1 -> u:0]
> topic v 1
> A pings topics=u,v
  A: epoch 5, gets v:0
  info rebalance started: member changed its subscription (A)
  g is Reconciling 5/5 [A@5 v:0 waits -> u:1,v:0; B@3 u:0+1 -> u:0]
> A pings topics=u
  A: epoch 5, gets nothing
  info rebalance started: member changed its subscription (A)
  g is Reconciling 6/6 [A@5 nothing revokes v:0 -> u:1; B@3 u:0+1 -> u:0]

# a member that does not revoke within its rebalance timeout is removed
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
> A pings
  A: epoch 2
> time 1s
  info rebalance started: member did not finish the rebalance within its rebalance timeout (A)
  g is Assigning 4/3 [B@3 nothing waits -> t:2+3]
> A confirms
  A: UNKNOWN_MEMBER_ID: Member A is not a member of group g.
> B pings
  B: epoch 4, gets t:0+1+2+3
  g is Stable 4/4 [B@4 t:0+1+2+3]

# a member that revokes in time stays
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

# a member that missed a response may use its previous epoch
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
> A pings epoch=2 owns=t:0+1 topics=t rebalance=30000
  A: epoch 3, gets t:0+1

# a member with any other epoch is fenced and joins again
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
> A pings epoch=4
  A: FENCED_MEMBER_EPOCH: The consumer group member has a greater member epoch (4) than the one known by the group coordinator (3). The member must abandon all its partitions and rejoin.
> A pings epoch=1 owns=
  A: FENCED_MEMBER_EPOCH: The consumer group member has a smaller member epoch (1) than the one known by the group coordinator (3). The member must abandon all its partitions and rejoin.
> A pings epoch=2
  A: FENCED_MEMBER_EPOCH: The consumer group member has a smaller member epoch (2) than the one known by the group coordinator (3). The member must abandon all its partitions and rejoin.
> A pings epoch=2 owns=t:0+2
  A: FENCED_MEMBER_EPOCH: The consumer group member has a smaller member epoch (2) than the one known by the group coordinator (3). The member must abandon all its partitions and rejoin.
> A enters
  A: epoch 3, gets t:0+1
