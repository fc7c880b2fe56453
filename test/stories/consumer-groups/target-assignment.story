# an assignment is computed at most once per interval
> group consumer.assignment.interval.ms=1000
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B enters
  B: epoch 2, gets nothing
  info rebalance started: member joined (B)
  g is Assigning 3/2 [A@2 t:0+1+2+3; B@2 nothing]
> C enters
  C: epoch 2, gets nothing
  info rebalance started: member joined (C)
  g is Assigning 4/2 [A@2 t:0+1+2+3; B@2 nothing; C@2 nothing]
> time 999ms
> B pings
  B: epoch 2
> time 1ms
> B pings
  B: epoch 4
  g is Reconciling 4/4 [A@2 t:0+1+2+3 -> t:0+1; B@4 nothing waits -> t:2; C@2 nothing -> t:3]

# the first member of an empty group does not wait for the interval
> set group.consumer.assignment.interval.ms=1000
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> A exits
  A: epoch -1
  info rebalance started: member left (A)
  g is Empty 3/3 []
> B enters
  B: epoch 4, gets t:0+1+2+3
  info rebalance started: member joined (B)
  g is Stable 4/4 [B@4 t:0+1+2+3]

# members choose the assignor, else the group, else the broker
> topic u 1
> topic v 1
> set group.consumer.assignors=range,uniform
> A enters topics=u,v
  A: epoch 2, gets u:0,v:0
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 u:0,v:0]
> B enters topics=u,v
  B: epoch 3, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 u:0,v:0; B@3 nothing]
> group consumer.assignor.name=uniform
> B pings
  B: epoch 4
  info rebalance started: the subscribed topics or the group's assignor changed
  g is Reconciling 4/4 [A@2 u:0,v:0 -> u:0; B@4 nothing waits -> v:0]
> B pings assignor=range
  B: epoch 5
  info rebalance started: member changed its assignor (B)
  g is Reconciling 5/5 [A@2 u:0,v:0; B@5 nothing]

# members get partitions with a replica in their rack
> A enters rack=odd
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B enters rack=even
  B: epoch 3, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:1+3; B@3 nothing waits -> t:0+2]
> A pings rack=even
  A: epoch 2, gets t:1+3
  info rebalance started: member changed its rack (A)
  g is Reconciling 4/4 [A@2 t:1+3 revokes t:0+2; B@3 nothing waits -> t:0+2]
> B pings rack=odd
  B: epoch 5
  info rebalance started: member changed its rack (B)
  g is Reconciling 5/5 [A@2 t:1+3 revokes t:0+2 -> t:0+2; B@5 nothing waits -> t:1+3]

# a large assignment is computed by the worker while members come and go
> topic t 5000
> A enters instance=a
  A: epoch 1, gets nothing
  info rebalance started: member joined (A)
  g is Assigning 2/1 [A@1 nothing]
> B enters
  B: epoch 1, gets nothing
  info rebalance started: member joined (B)
  g is Assigning 3/1 [A@1 nothing; B@1 nothing]
> A exits temporarily
  A: epoch -2
  g is Assigning 3/1 [A@-2 nothing; B@1 nothing]
> C enters instance=a
  C: epoch 1, gets nothing
  g is Assigning 3/1 [B@1 nothing; C@1 nothing]
> worker finishes
  g is Assigning 3/2 [B@1 nothing; C@1 nothing -> t:(5000)]
> B pings
  B: epoch 2
  g is Assigning 3/2 [B@2 nothing; C@1 nothing -> t:(5000)]
> B exits
  B: epoch -1
  info rebalance started: member left (B)
  g is Assigning 4/2 [C@1 nothing -> t:(5000)]
> worker finishes
  g is Assigning 4/3 [C@1 nothing -> t:(2500)]

# a large assignment is computed at once if the worker fails or may not be used
> topic t 5000
> A enters
  A: epoch 1, gets nothing
  info rebalance started: member joined (A)
  g is Assigning 2/1 [A@1 nothing]
> worker fails
  warn worker thread failed, the main thread computes the assignment: test
  g is Reconciling 2/2 [A@1 nothing -> t:(5000)]
> group consumer.assignor.offload.enable=false
> B enters
  B: epoch 3, gets t:(2500)
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@1 nothing -> t:(2500); B@3 t:(2500)]

# the result of the worker is ignored if the group was deleted meanwhile
> topic t 5000
> A enters
  A: epoch 1, gets nothing
  info rebalance started: member joined (A)
  g is Assigning 2/1 [A@1 nothing]
> A exits
  A: epoch -1
  info rebalance started: member left (A)
  g is Empty 3/3 []
> X deletes
  X: ok
  g is gone
> worker finishes

# new partitions are not mistaken for those of a member that left earlier
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B enters
  B: epoch 3, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B@3 nothing waits -> t:2+3]
> B exits
  B: epoch -1
  info rebalance started: member left (B)
  g is Assigning 4/3 [A@2 t:0+1+2+3 -> t:0+1]
> A pings
  A: epoch 4
  g is Stable 4/4 [A@4 t:0+1+2+3]
> topic t 6
> A pings
  A: epoch 5, gets t:0+1+2+3+4+5
  info rebalance started: the subscribed topics or the group's assignor changed
  g is Stable 5/5 [A@5 t:0+1+2+3+4+5]

# a member whose target has not changed still loses a topic that was deleted since
> set group.consumer.assignment.interval.ms=1000
> topic u 1
> topic v 1
> A enters topics=t,u
  A: epoch 2, gets t:0+1+2+3,u:0
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3,u:0]
> time 1s
> B enters topics=v
  B: epoch 3, gets v:0
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3,u:0; B@3 v:0]
> topic u deleted
> A pings
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: the subscribed topics or the group's assignor changed
  g is Assigning 4/3 [A@2 t:0+1+2+3 revokes u:0 -> t:0+1+2+3,u:0; B@3 v:0]

# a member that changes its expression while it revokes does not get its old target back
> set ottla.strict=true
> A enters regex=t
  A: epoch 1, gets nothing
  g is Stable 1/1 [A@1 nothing]
> time 10ms
  info rebalance started: the topics that match t changed
  g is Assigning 2/1 [A@1 nothing]
> A pings
  A: epoch 2, gets t:0+1+2+3
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B enters
  B: epoch 3, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B@3 nothing waits -> t:2+3]
> A pings
  A: epoch 2, gets t:0+1
  g is Reconciling 3/3 [A@2 t:0+1 revokes t:2+3; B@3 nothing waits -> t:2+3]
> A pings regex=x
  A: epoch 2, gets nothing
  g is Reconciling 3/3 [A@2 nothing revokes t:0+1+2+3 -> t:0+1; B@3 nothing waits -> t:2+3]
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 nothing -> t:0+1; B@3 nothing waits -> t:2+3]
