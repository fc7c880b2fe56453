# a member may subscribe to nothing, and to topics that do not exist yet
> A enters topics=
  A: epoch 1, gets nothing
  g is Stable 1/1 [A@1 nothing]
> A pings topics=u
  A: epoch 2
  info rebalance started: member changed its subscription (A)
  g is Stable 2/2 [A@2 nothing]
> topic u 2
> A pings
  A: epoch 3, gets u:0+1
  info rebalance started: the subscribed topics or the group's assignor changed
  g is Stable 3/3 [A@3 u:0+1]

# new partitions are assigned, and other topics change nothing
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> topic u 1
> A pings
  A: epoch 2
> topic t 5
> A pings
  A: epoch 3, gets t:0+1+2+3+4
  info rebalance started: the subscribed topics or the group's assignor changed
  g is Stable 3/3 [A@3 t:0+1+2+3+4]

# a topic that is deleted and created again is another topic
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> topic t deleted
> topic t 2
> A pings
  A: epoch 2, gets nothing
  info rebalance started: the subscribed topics or the group's assignor changed
  g is Reconciling 3/3 [A@2 nothing revokes t:0+1+2+3 -> t:0+1]
> A confirms
  A: epoch 3, gets t:0+1
  g is Stable 3/3 [A@3 t:0+1]

# a member loses a topic as soon as it unsubscribes, even before the next assignment
> set group.consumer.assignment.interval.ms=1000
> topic u 1
> A enters topics=t,u
  A: epoch 2, gets t:0+1+2+3,u:0
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3,u:0]
> A pings topics=t
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member changed its subscription (A)
  g is Assigning 3/2 [A@2 t:0+1+2+3 revokes u:0 -> t:0+1+2+3,u:0]
> A pings topics=
  A: epoch 2, gets nothing
  info rebalance started: member changed its subscription (A)
  g is Assigning 4/2 [A@2 nothing revokes t:0+1+2+3,u:0 -> t:0+1+2+3,u:0]
> A confirms
  A: epoch 2
  g is Assigning 4/2 [A@2 nothing -> t:0+1+2+3,u:0]

# a regular expression matches whole names, also of new topics
> topic t1 1
> topic at1 1
> A enters regex=t\d
  A: epoch 2, gets t1:0
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t1:0]
> topic t2 1
> A pings
  A: epoch 3, gets t1:0,t2:0
  info rebalance started: the topics that match t\d changed
  g is Stable 3/3 [A@3 t1:0,t2:0]
> A pings topics=t
  A: epoch 4, gets t1:0,t2:0,t:0+1+2+3
  info rebalance started: member changed its subscription (A)
  g is Stable 4/4 [A@4 t1:0,t2:0,t:0+1+2+3]
> A pings regex=
  A: epoch 4, gets t:0+1+2+3
  info rebalance started: member changed its subscription (A)
  g is Reconciling 5/5 [A@4 t:0+1+2+3 revokes t1:0,t2:0]
> A confirms
  A: epoch 5
  g is Stable 5/5 [A@5 t:0+1+2+3]

# a regular expression finds only what the client may describe, until it is matched again
> set group.consumer.regex.refresh.interval.ms=10000
> topic u 1
> A enters regex=.* denied=u
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> A pings
  A: epoch 2
> time 10s
> A pings
  A: epoch 3, gets t:0+1+2+3,u:0
  info rebalance started: the topics that match .* changed
  g is Stable 3/3 [A@3 t:0+1+2+3,u:0]

# the topics of a regular expression are stored until its last member leaves
> A enters regex=t
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B enters regex=t
  B: epoch 3, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B@3 nothing waits -> t:2+3]
> show records
> A exits
  A: epoch -1
  - ConsumerGroupCurrentMemberAssignment g A
  - ConsumerGroupTargetAssignmentMember g A
  - ConsumerGroupMemberMetadata g A
  + ConsumerGroupMetadata g
  info rebalance started: member left (A)
  g is Assigning 4/3 [B@3 nothing waits -> t:2+3]
> B exits
  B: epoch -1
  - ConsumerGroupCurrentMemberAssignment g B
  - ConsumerGroupTargetAssignmentMember g B
  - ConsumerGroupMemberMetadata g B
  - ConsumerGroupRegularExpression g t
  + ConsumerGroupMetadata g
  + ConsumerGroupTargetAssignmentMetadata g
  info rebalance started: member left (B)
  g is Empty 5/5 []

# an invalid or expensive regular expression changes nothing
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> A pings regex=(?=t)t
  A: INVALID_REGULAR_EXPRESSION: The regular expression is invalid: error parsing regexp: invalid or unsupported Perl syntax: `(?=`
> A pings regex=(abcdefghijklmnop){1000}
  A: INVALID_REGULAR_EXPRESSION: The regular expression is invalid: it is too expensive. Use * or + instead of {n}, and fewer Unicode classes
> A pings
  A: epoch 2

# a large regular expression is matched in parts
> topic axxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx 1
> topic bxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx 1
> A enters regex=(.?){999}x
  A: epoch 2, gets nothing
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 nothing]
> time 1s
  info rebalance started: the topics that match (.?){999}x changed
  g is Assigning 3/2 [A@2 nothing]
> A pings
  A: epoch 3, gets axxxxxxxxxxx:0,bxxxxxxxxxxx:0
  g is Stable 3/3 [A@3 axxxxxxxxxxx:0,bxxxxxxxxxxx:0]

# a member gets the topics that it names before those of its regular expression
> topic u 1
> A enters topics=t regex=u
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> time 10ms
  info rebalance started: the topics that match u changed
  g is Assigning 3/2 [A@2 t:0+1+2+3]
> A pings
  A: epoch 3, gets t:0+1+2+3,u:0
  g is Stable 3/3 [A@3 t:0+1+2+3,u:0]

# a subscription must fit into a message
> set message.max.bytes=10
> A enters topics=orders,payments
  A: INVALID_REQUEST: The topic names exceed message.max.bytes. Subscribe with a regular expression.

# the names that a group subscribes to are limited, with either protocol
> A enters topics=t,x*10000
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> B enters topics=y
  B: INVALID_REQUEST: The group subscribes to over 10000 topics that do not exist. Subscribe with a regular expression.
> C joins topics=y
  C: INVALID_REQUEST
> A pings topics=t,y
  A: INVALID_REQUEST: The group subscribes to over 10000 topics that do not exist. Subscribe with a regular expression.
> B enters topics=t
  B: epoch 3, gets nothing
  info rebalance started: member joined (B)
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B@3 nothing waits -> t:2+3]

# a strict node finds the topics of an expression after the heartbeat, and pauses 10 s, as Kafka 4.4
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
> topic u 1
> B enters regex=u
  B: epoch 2, gets nothing
  g is Stable 2/2 [A@2 t:0+1+2+3; B@2 nothing]
> time 1s
> B pings
  B: epoch 2
> time 9s
> B pings
  B: epoch 2
> time 10ms
  info rebalance started: the topics that match u changed
  g is Assigning 3/2 [A@2 t:0+1+2+3; B@2 nothing]
> B pings
  B: epoch 3, gets u:0
  g is Reconciling 3/3 [A@2 t:0+1+2+3; B@3 u:0]
> C enters regex=u
  C: epoch 4, gets nothing
  info rebalance started: member joined (C)
  g is Reconciling 4/4 [A@2 t:0+1+2+3; B@3 u:0; C@4 nothing]
