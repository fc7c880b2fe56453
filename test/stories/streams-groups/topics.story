# the status says which source topics are missing, and then that all is well (KAFKA-19945)
> A joins topology=a,b,c,d,t
  A: epoch 2, gets nothing, status [1 Source topics a, b, c and 1 additional topics are missing.]
  g is NotReady 2/2 [A@2 nothing]
> topic a 1
> topic b 1
> topic c 1
> topic d 1
> A pings
  A: epoch 3, gets 0_0,0_1,0_2,0_3
  g is Stable 3/3 [A@3 0_0,0_1,0_2,0_3]

# internal topics are asked for until they exist
> A joins topology=t,>r|<r,+s
  A: epoch 2, gets nothing, status [3 Internal topics are missing: r, s], creates [r:4; s:4]
  g is NotReady 2/2 [A@2 nothing]
> topic r 4
> A pings
  A: epoch 3, status [3 Internal topics are missing: s], creates [s:4]
  g is NotReady 3/3 [A@3 nothing]
> topic s 4
> A pings
  A: epoch 4, gets 0_0,0_1,0_2,0_3,1_0,1_1,1_2,1_3
  g is Stable 4/4 [A@4 0_0,0_1,0_2,0_3,1_0,1_1,1_2,1_3]

# a stateless application gets the new partitions of its source
> A joins topology=t
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> topic t 6
> A pings
  A: epoch 3, gets 0_0,0_1,0_2,0_3,0_4,0_5
  g is Stable 3/3 [A@3 0_0,0_1,0_2,0_3,0_4,0_5]

# a stateful application stops when its source grows
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> topic t 6
> A pings
  A: epoch 2, gets nothing, status [2 The internal topic store has 4 partitions, but the topology needs 6. Reset the application, or use another application.id.]
  g is NotReady 3/3 [A@2 nothing revokes 0_0,0_1,0_2,0_3]
> A confirms
  A: epoch 3, status [2 The internal topic store has 4 partitions, but the topology needs 6. Reset the application, or use another application.id.]
  g is NotReady 3/3 [A@3 nothing]
> topic store 6
> A pings
  A: epoch 4, gets 0_0,0_1,0_2,0_3,0_4,0_5
  g is Stable 4/4 [A@4 0_0,0_1,0_2,0_3,0_4,0_5]

# a member may still list the tasks of a topic that is now smaller
> A joins topology=t
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> topic t deleted
> topic t 2
> A confirms
  A: epoch 2, gets 0_0,0_1
  g is Reconciling 3/3 [A@2 0_0,0_1 revokes 0_2,0_3]
> A confirms
  A: epoch 3
  g is Stable 3/3 [A@3 0_0,0_1]
> A pings owns=0_3
  A: INVALID_REQUEST: Subtopology 0 has the tasks 0 to 1, but the member reports 3.
> A pings owns=1_0
  A: INVALID_REQUEST: The member reports tasks of the unknown subtopology 1.

# a short heartbeat interval does not shorten the client's wait for a source topic
> set group.streams.heartbeat.interval.ms=100
> A joins topology=late
  A: epoch 2, gets nothing, status [1 Source topics late are missing.]
  g is NotReady 2/2 [A@2 nothing]
> set group.streams.session.timeout.ms=900
> A pings
  A: epoch 2, interval 300, status [1 Source topics late are missing.]
> topic late 1
> A pings
  A: epoch 3, gets 0_0, interval 100
  g is Stable 3/3 [A@3 0_0]

# a topology that can never work creates no group
> A joins topology=t|<r
  A: STREAMS_INVALID_TOPOLOGY: Subtopology 1 reads a repartition topic to which no subtopology writes.
> A joins topology=<a,>b|<b,>a
  A: STREAMS_INVALID_TOPOLOGY: No input of subtopology 0 has a known partition count, so its repartition topics get none. Check the topology for a cycle.

# the topology cannot change, not even in an empty group
> A joins topologyEpoch=1
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins topology=t topologyEpoch=1
  B: INVALID_REQUEST: Topology updates are not supported yet. Use another application.id, or stop all instances and delete the group. That also deletes its committed offsets.
> B joins topology=t topologyEpoch=2
  B: INVALID_REQUEST: Topology updates are not supported yet. Use another application.id, or stop all instances and delete the group. That also deletes its committed offsets.
> B joins topology=t
  B: epoch 3, gets nothing, status [0 This member runs an outdated topology (epoch 0). Deploy the version of the application that has epoch 1.]
  g is Reconciling 3/3 [A@2 0_0,0_1,0_2,0_3 -> 0_0,0_1; B@3 nothing waits -> 0_2,0_3]
> B leaves
  B: epoch -1
  g is Assigning 4/3 [A@2 0_0,0_1,0_2,0_3 -> 0_0,0_1]
> A leaves
  A: epoch -1
  g is Empty 5/5 []
> A joins topology=t topologyEpoch=1
  A: INVALID_REQUEST: Topology updates are not supported yet. Use another application.id, or stop all instances and delete the group. That also deletes its committed offsets.
> A deletes
  A: ok
  g is gone
> A joins topology=t
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]

# a new coordinator knows the state before any heartbeat, and the topology (KAFKA-19661)
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> coordinator restarts
> A lists
  A: [groupId g, protocolType streams, groupState Stable, groupType streams]
> A pings
  A: epoch 2, endpoints []
> A joins
  A: epoch 2, gets 0_0,0_1,0_2,0_3

# a member with an endpoint gets a status if a source topic is deleted
> A joins endpoint=a
  A: epoch 2, gets 0_0,0_1,0_2,0_3, endpoints [a t:0+1+2+3]
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> topic t deleted
> B joins endpoint=b
  B: epoch 3, gets nothing, status [1 Source topics t are missing.], endpoints [a nothing; b nothing]
  g is NotReady 3/3 [A@2 0_0,0_1,0_2,0_3 -> nothing; B@3 nothing]

# members learn where the partitions are, and forget a member that leaves
> topic u 1
> group streams.num.standby.replicas=1
> A joins endpoint=a topology=t,u,+store
  A: epoch 2, gets 0_0,0_1,0_2,0_3, endpoints [a t:0+1+2+3,u:0]
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> B joins endpoint=b topology=t,u,+store
  B: epoch 3, gets s0_0,s0_1, endpoints [a t:0+1+2+3,u:0; b nothing, standby t:0+1,u:0]
  g is Reconciling 3/3 [A@2 0_0,0_1,0_2,0_3 -> 0_0,0_1,s0_2,s0_3; B@3 s0_0,s0_1 waits -> 0_2,0_3,s0_0,s0_1]
> A pings
  A: epoch 2, gets 0_0,0_1,s0_2,s0_3, endpoints [a t:0+1,u:0, standby t:2+3; b nothing, standby t:0+1,u:0]
  g is Reconciling 3/3 [A@2 0_0,0_1,s0_2,s0_3 revokes 0_2,0_3; B@3 s0_0,s0_1 waits -> 0_2,0_3,s0_0,s0_1]
> A confirms
  A: epoch 3
  g is Reconciling 3/3 [A@3 0_0,0_1,s0_2,s0_3; B@3 s0_0,s0_1 waits -> 0_2,0_3,s0_0,s0_1]
> B pings
  B: epoch 3, gets 0_2,0_3,s0_0,s0_1, endpoints [a t:0+1,u:0, standby t:2+3; b t:2+3, standby t:0+1,u:0]
  g is Stable 3/3 [A@3 0_0,0_1,s0_2,s0_3; B@3 0_2,0_3,s0_0,s0_1]
> C joins topology=t,u,+store endpoint=c
  C: epoch 4, gets s0_2, endpoints [a t:0+1,u:0, standby t:2+3; b t:2+3, standby t:0+1,u:0; c nothing, standby t:2]
  g is Reconciling 4/4 [A@3 0_0,0_1,s0_2,s0_3 -> 0_0,0_1,s0_3; B@3 0_2,0_3,s0_0,s0_1 -> 0_2,s0_0,s0_1; C@4 s0_2 waits -> 0_3,s0_2]
> B pings owns=0_2,0_3,s0_0,s0_1
  B: epoch 3, gets 0_2,s0_0,s0_1, endpoints [a t:0+1,u:0, standby t:2+3; b t:2, standby t:0+1,u:0; c nothing, standby t:2]
  g is Reconciling 4/4 [A@3 0_0,0_1,s0_2,s0_3 -> 0_0,0_1,s0_3; B@3 0_2,s0_0,s0_1 revokes 0_3; C@4 s0_2 waits -> 0_3,s0_2]
> B pings
  B: epoch 3
> C leaves
  C: epoch -1
  g is Assigning 5/4 [A@3 0_0,0_1,s0_2,s0_3 -> 0_0,0_1,s0_3; B@3 0_2,s0_0,s0_1 revokes 0_3]
> B pings
  B: epoch 3, endpoints [a t:0+1,u:0, standby t:2+3; b t:2, standby t:0+1,u:0]
  g is Reconciling 5/5 [A@3 0_0,0_1,s0_2,s0_3; B@3 0_2,s0_0,s0_1 revokes 0_3 -> 0_2,0_3,s0_0,s0_1]

# a new coordinator does not mistake an old endpoint epoch for its own
> A joins endpoint=a
  A: epoch 2, gets 0_0,0_1,0_2,0_3, endpoints [a t:0+1+2+3]
  g is Stable 2/2 [A@2 0_0,0_1,0_2,0_3]
> A pings
  A: epoch 2
> time 1s
> coordinator restarts
> A pings
  A: epoch 2, endpoints [a t:0+1+2+3]
> A pings
  A: epoch 2
> A joins
  A: epoch 3, gets 0_0,0_1,0_2,0_3, endpoints []
  g is Stable 3/3 [A@3 0_0,0_1,0_2,0_3]
