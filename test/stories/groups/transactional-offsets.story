# an offset is unstable until all transactions that have one for its partition have ended
> given A commits t-0=1 t-1=1; A commits t-0=2 transaction=7; A commits t-0=3 transaction=8
  + offset g t-0 3
> A fetches t-0
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 1, committedLeaderEpoch -1]]
> A fetches stable
  A fetches: groupId g, topics [name t, partitions [UNSTABLE_OFFSET_COMMIT, partitionIndex 0, committedOffset -1, committedLeaderEpoch -1; partitionIndex 1, committedOffset 1, committedLeaderEpoch -1]]
> transaction 7 commits
  marker commit
> A fetches t-0 stable
  A fetches: groupId g, topics [name t, partitions [UNSTABLE_OFFSET_COMMIT, partitionIndex 0, committedOffset -1, committedLeaderEpoch -1]]
> transaction 8 aborts
  marker abort
> A fetches t-0 stable
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 2, committedLeaderEpoch -1]]

# the end of a transaction is visible only once its marker is committed
> given A commits t-0=2 transaction=7; log holds; transaction 7 commits
  marker commit
> A fetches t-0 stable
> log commits
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 2, committedLeaderEpoch -1]]

# a new coordinator has the offsets of open transactions
> given A commits t-0=2 transaction=7; coordinator restarts
  g is Empty 0 []
> A fetches t-0 stable
  A fetches: groupId g, topics [name t, partitions [UNSTABLE_OFFSET_COMMIT, partitionIndex 0, committedOffset -1, committedLeaderEpoch -1]]
> transaction 7 commits
  marker commit
> A fetches t-0 stable
  A fetches: groupId g, topics [name t, partitions [partitionIndex 0, committedOffset 2, committedLeaderEpoch -1]]

# OffsetDelete also deletes the offset of an open transaction, and no other
> given A commits t-0=2 t-1=3 u-0=4 transaction=7
  g is Empty 0 []
> X forgets t-0 u-0
  X forgets: topics [name t, partitions [partitionIndex 0]; name u, partitions [partitionIndex 0]]
  - offset g t-0
  - offset g u-0
> A fetches t-1 stable
  A fetches: groupId g, topics [name t, partitions [UNSTABLE_OFFSET_COMMIT, partitionIndex 1, committedOffset -1, committedLeaderEpoch -1]]
> transaction 7 commits
  marker commit
> A fetches
  A fetches: groupId g, topics [name t, partitions [partitionIndex 1, committedOffset 3, committedLeaderEpoch -1]]

# a transaction does not bring back the offsets of a deleted group
> given A commits t-0=1; A commits t-0=2 t-1=2 transaction=7; A commits t-1=3 transaction=8
  + offset g t-1 3
> X deletes
  X deletes: 0
  - offset g t-0
  - offset g t-1
  - group g
  g is gone
> transaction 7 commits
  marker commit
> A fetches
  A fetches: groupId g

# the offsets of a deleted topic are also removed from open transactions
> given A commits u-0=1; A commits t-0=2 u-1=2 transaction=7; A commits t-0=2 transaction=7 group=h
  h is Empty 0 []
> topic t
  topic t deleted: false
  - offset g t-0
  - offset h t-0

# neither an offset nor its group expires while a transaction has one for its partition
> given set offsets.retention.minutes=1; A commits t-0=1 t-1=1; A commits t-0=2 transaction=7
  + offset g t-0 2
> time 10min
  - offset g t-1
> transaction 7 aborts
  marker abort
> time 10min
  - offset g t-0
  - group g
  g is gone

# the offsets of an aborted transaction are not part of the producer's next one
> given A commits t-0=2 transaction=7; transaction 7 aborts
  marker abort
> transaction 7 commits
  marker commit
> A fetches
  A fetches: groupId g
