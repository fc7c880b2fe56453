# a marker is sent again if the leader of the partition is not ready
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0 t-1
  A adds: ok
  + T Ongoing 1000/0 [t-0 t-1] client 2
> A commits
  A commits: ok 1000/1
  + T PrepareCommit 1000/1 [t-0 t-1] client 2
  marker to t-0: commit 1000/1 of term 0, version 2
  marker to t-1: commit 1000/1 of term 0, version 2
> partition t-0 answers NOT_LEADER_OR_FOLLOWER
  info: transaction marker failed, it will be sent again t/0: NOT_LEADER_OR_FOLLOWER
> partition t-1 answers
> time 50ms
  marker to t-0: commit 1000/1 of term 0, version 2
> A describes
  A describes: PrepareCommit 1000/1 [t-0] timeout 60000, began once
> partition t-0 answers UNKNOWN_TOPIC_OR_PARTITION
> time 50ms
> time 50ms
  marker to t-0: commit 1000/1 of term 0, version 2
> partition t-0 fails
> time 200ms
  marker to t-0: commit 1000/1 of term 0, version 2
> partition t-0 answers
  + T CompleteCommit 1000/1 [] client 2
> A describes
  A describes: CompleteCommit 1000/1 [] timeout 60000, began once

# markers that fail at the same time are sent again together
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0 t-1 t-2
  A adds: ok
  + T Ongoing 1000/0 [t-0 t-1 t-2] client 2
> A aborts
  A aborts: ok 1000/1
  + T PrepareAbort 1000/1 [t-0 t-1 t-2] client 2
  marker to t-0: abort 1000/1 of term 0, version 2
  marker to t-1: abort 1000/1 of term 0, version 2
  marker to t-2: abort 1000/1 of term 0, version 2
> partition t-0 answers NOT_ENOUGH_REPLICAS
  info: transaction marker failed, it will be sent again t/0: NOT_ENOUGH_REPLICAS
> partition t-1 answers NOT_ENOUGH_REPLICAS_AFTER_APPEND
  info: transaction marker failed, it will be sent again t/1: NOT_ENOUGH_REPLICAS_AFTER_APPEND
> partition t-2 answers REQUEST_TIMED_OUT
  info: transaction marker failed, it will be sent again t/2: REQUEST_TIMED_OUT
> time 50ms
  marker to t-0: abort 1000/1 of term 0, version 2
  marker to t-1: abort 1000/1 of term 0, version 2
  marker to t-2: abort 1000/1 of term 0, version 2
> partitions answer
  + T CompleteAbort 1000/1 [] client 2

# a marker that fails later waits for the next retry
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0 t-1
  A adds: ok
  + T Ongoing 1000/0 [t-0 t-1] client 2
> A aborts
  A aborts: ok 1000/1
  + T PrepareAbort 1000/1 [t-0 t-1] client 2
  marker to t-0: abort 1000/1 of term 0, version 2
  marker to t-1: abort 1000/1 of term 0, version 2
> partition t-0 answers KAFKA_STORAGE_ERROR
  info: transaction marker failed, it will be sent again t/0: KAFKA_STORAGE_ERROR
> time 50ms
  marker to t-0: abort 1000/1 of term 0, version 2
> partition t-1 fails
> time 100ms
  marker to t-1: abort 1000/1 of term 0, version 2
> partitions answer
  + T CompleteAbort 1000/1 [] client 2

# a deleted partition needs no marker
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0 t-1
  A adds: ok
  + T Ongoing 1000/0 [t-0 t-1] client 2
> A commits
  A commits: ok 1000/1
  + T PrepareCommit 1000/1 [t-0 t-1] client 2
  marker to t-0: commit 1000/1 of term 0, version 2
  marker to t-1: commit 1000/1 of term 0, version 2
> partition t-0 is deleted
  info: partition needs no transaction marker t/0: the partition was deleted
> partition t-1 answers
  + T CompleteCommit 1000/1 [] client 2

# a partition in which the producer has written with a newer epoch needs no marker
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> A commits
  A commits: ok 1000/1
  + T PrepareCommit 1000/1 [t-0] client 2
  marker to t-0: commit 1000/1 of term 0, version 2
> partition t-0 answers INVALID_PRODUCER_EPOCH
  + T CompleteCommit 1000/1 [] client 2
  info: partition needs no transaction marker t/0: INVALID_PRODUCER_EPOCH

# a partition with an old message format needs no marker
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0 t-1
  A adds: ok
  + T Ongoing 1000/0 [t-0 t-1] client 2
> A commits
  A commits: ok 1000/1
  + T PrepareCommit 1000/1 [t-0 t-1] client 2
  marker to t-0: commit 1000/1 of term 0, version 2
  marker to t-1: commit 1000/1 of term 0, version 2
> partition t-0 answers UNSUPPORTED_FOR_MESSAGE_FORMAT
  info: partition needs no transaction marker t/0: UNSUPPORTED_FOR_MESSAGE_FORMAT
> partition t-1 answers UNSUPPORTED_VERSION
  + T CompleteCommit 1000/1 [] client 2
  info: partition needs no transaction marker t/1: UNSUPPORTED_VERSION

# a coordinator that has been replaced keeps trying until it learns of its successor
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> A commits
  A commits: ok 1000/1
  + T PrepareCommit 1000/1 [t-0] client 2
  marker to t-0: commit 1000/1 of term 0, version 2
> partition t-0 answers TRANSACTION_COORDINATOR_FENCED
  info: transaction marker failed, it will be sent again t/0: TRANSACTION_COORDINATOR_FENCED
> time 50ms
  marker to t-0: commit 1000/1 of term 0, version 2
> coordinator resigns

# the time between retries grows to one second
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> A commits
  A commits: ok 1000/1
  + T PrepareCommit 1000/1 [t-0] client 2
  marker to t-0: commit 1000/1 of term 0, version 2
> partitions answer NOT_LEADER_OR_FOLLOWER
  info: transaction marker failed, it will be sent again t/0: NOT_LEADER_OR_FOLLOWER
> time 50ms
  marker to t-0: commit 1000/1 of term 0, version 2
> partitions answer NOT_LEADER_OR_FOLLOWER
> time 100ms
  marker to t-0: commit 1000/1 of term 0, version 2
> partitions answer NOT_LEADER_OR_FOLLOWER
> time 200ms
  marker to t-0: commit 1000/1 of term 0, version 2
> partitions answer NOT_LEADER_OR_FOLLOWER
> time 400ms
  marker to t-0: commit 1000/1 of term 0, version 2
> partitions answer NOT_LEADER_OR_FOLLOWER
> time 800ms
  marker to t-0: commit 1000/1 of term 0, version 2
> partitions answer NOT_LEADER_OR_FOLLOWER
> time 999ms
> time 10ms
  marker to t-0: commit 1000/1 of term 0, version 2

# a new coordinator sends all markers again, with its own epoch
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0 t-1
  A adds: ok
  + T Ongoing 1000/0 [t-0 t-1] client 2
> A commits
  A commits: ok 1000/1
  + T PrepareCommit 1000/1 [t-0 t-1] client 2
  marker to t-0: commit 1000/1 of term 0, version 2
  marker to t-1: commit 1000/1 of term 0, version 2
> partition t-0 answers
> coordinator restarts
  marker to t-0: commit 1000/1 of term 1, version 2
  marker to t-1: commit 1000/1 of term 1, version 2
> partitions answer
  + T CompleteCommit 1000/1 [] client 2
> coordinator restarts
> A adds t-0
  A adds: ok
  + T Ongoing 1000/1 [t-0] client 2

# a new coordinator sends markers only once its log is committed
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> log holds
> A aborts
  + T PrepareAbort 1000/1 [t-0] client 2
> coordinator restarts
  A aborts: rejected, not-leader
> log commits
  marker to t-0: abort 1000/1 of term 1, version 2
> partitions answer
  + T CompleteAbort 1000/1 [] client 2

# a new coordinator completes an ending transaction without partitions
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A aborts
  A aborts: ok 1000/1
  + T PrepareAbort 1000/1 [] client 2
  + T CompleteAbort 1000/1 [] client 2
> coordinator restarts

# a coordinator that is no longer the leader ignores responses to its markers
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> A commits
  A commits: ok 1000/1
  + T PrepareCommit 1000/1 [t-0] client 2
  marker to t-0: commit 1000/1 of term 0, version 2
> coordinator resigns
> partitions answer

# a second failure does not postpone the retry, and the next transaction starts with the shortest delay
> given A inits; A adds t-0 t-1; A commits
  marker to t-1: commit 1000/1 of term 0, version 2
> partition t-0 fails
  info: transaction marker failed, it will be sent again t/0: closed
> time 30ms
> partition t-1 fails
  info: transaction marker failed, it will be sent again t/1: closed
> time 20ms
  marker to t-0: commit 1000/1 of term 0, version 2
  marker to t-1: commit 1000/1 of term 0, version 2
> given partitions answer; A adds t-0; A commits
  marker to t-0: commit 1000/2 of term 0, version 2
> partition t-0 fails
  info: transaction marker failed, it will be sent again t/0: closed
> time 49ms
> time 1ms
  marker to t-0: commit 1000/2 of term 0, version 2
