# a member commits with an older epoch only what it has owned since then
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
> A commits t:0
  A: ok
> A commits t:0 epoch=2
  A: ok
> A commits t:0 epoch=1
  A: STALE_MEMBER_EPOCH
> A commits t:0+2 epoch=2
  A: STALE_MEMBER_EPOCH
> B commits t:2 epoch=2
  B: STALE_MEMBER_EPOCH
> A commits t:0 epoch=4
  A: STALE_MEMBER_EPOCH
> A commits t:0 version=8
  A: UNSUPPORTED_VERSION
> C commits t:0 epoch=3
  C: UNKNOWN_MEMBER_ID

# a member commits the partitions that it is revoking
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
> A commits t:3
  A: ok

# a transaction commits for a current member or for none
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> A commits t:0 transactional version=3
  A: ok
> A commits t:0 transactional epoch=1 version=5
  A: ILLEGAL_GENERATION
> A commits t:0 transactional epoch=1 version=6
  A: STALE_MEMBER_EPOCH
> X commits t:0 transactional id=
  X: ok
> X commits t:0 transactional epoch=2
  X: UNKNOWN_MEMBER_ID

# an administrator commits only while the group is empty
> X commits t:0 id=
  X: ok
  g is classic, Empty 0 []
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> X commits t:0 id=
  X: UNKNOWN_MEMBER_ID
> A exits
  A: epoch -1
  info rebalance started: member left (A)
  g is Empty 3/3 []
> X commits t:0 id=
  X: ok

# a member fetches offsets only with its epoch
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> A commits t:0
  A: ok
> A fetches
  A: topics [t]
> A fetches epoch=1
  A: STALE_MEMBER_EPOCH
> B fetches epoch=2
  B: UNKNOWN_MEMBER_ID
> X fetches id=
  X: topics [t]

# offsets of subscribed topics cannot be deleted
> topic u 1
> A enters regex=t
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> A commits t:0,u:0
  A: ok
> X forgets t:0,u:0
  X: topics [name t, partitions [GROUP_SUBSCRIBED_TO_TOPIC, partitionIndex 0]; name u, partitions [partitionIndex 0]]

# offsets of other topics expire, and an empty group goes with its last offset
> set offsets.retention.minutes=1 group.consumer.session.timeout.ms=900000
> topic u 1
> A enters
  A: epoch 2, gets t:0+1+2+3
  info rebalance started: member joined (A)
  g is Stable 2/2 [A@2 t:0+1+2+3]
> A commits t:0,u:0
  A: ok
> time 10min
> A fetches
  A: topics [t]
> A exits
  A: epoch -1
  info rebalance started: member left (A)
  g is Empty 3/3 []
> time 10min
  g is gone

# offsets of other topics also expire during a rebalance
> set offsets.retention.minutes=1 group.consumer.session.timeout.ms=900000
> given topic u 1; A enters; A commits t:0,u:0; B enters
  g is Reconciling 3/3 [A@2 t:0+1+2+3 -> t:0+1; B@3 nothing waits -> t:2+3]
> time 10min
> A fetches
  A: topics [t]
