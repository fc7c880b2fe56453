# a transactional id that is not used for a week is removed
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> time 6d
> A describes
  A describes: Empty 1000/0 [] timeout 60000, began never
> time 25h
  - T
  info: transaction state changed, Empty to Dead: the transactional id expired
> A describes
  A describes: TRANSACTIONAL_ID_NOT_FOUND
> A adds t-0
  A adds: INVALID_PRODUCER_ID_MAPPING
> A inits
  A inits: ok 1001/0
  + T Empty 1001/0 []
  info: transaction state changed: a producer was initialized

# expired ids that do not fit into one batch are removed one after another
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> B inits id=B
  B inits: ok 1001/0
  + B Empty 1001/0 []
  info: transaction state changed: a producer was initialized
> log takes 1
> time 8d
  - T
  - B
  info: transaction state changed, Empty to Dead: the transactional id expired
  info: transaction state changed, Empty to Dead: the transactional id expired

# the expiration time starts at the last use
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> time 5d
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> A commits
  A commits: ok 1000/1
  + T PrepareCommit 1000/1 [t-0] client 2
  marker to t-0: commit 1000/1 of term 0, version 2
> partitions answer
  + T CompleteCommit 1000/1 [] client 2
> time 5d
> A describes
  A describes: CompleteCommit 1000/1 [] timeout 60000, began once
> time 3d
  - T
  info: transaction state changed, CompleteCommit to Dead: the transactional id expired
> A describes
  A describes: TRANSACTIONAL_ID_NOT_FOUND

# a transactional id does not expire while its transaction is open or ending
> set transaction.max.timeout.ms=2000000000
> coordinator restarts
> A inits timeout=20d
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> B inits id=B
  B inits: ok 1001/0
  + B Empty 1001/0 []
  info: transaction state changed: a producer was initialized
> B adds t-1 id=B
  B adds: ok
  + B Ongoing 1001/0 [t-1] client 2
> B commits id=B
  B commits: ok 1001/1
  + B PrepareCommit 1001/1 [t-1] client 2
  marker to t-1: commit 1001/1 of term 1, version 2
> wall +8d
> time 1h
> A describes
  A describes: Ongoing 1000/0 [t-0] timeout 1728000000, began once
> B describes id=B
  B describes: PrepareCommit 1001/1 [t-1] timeout 60000, began once

# a new coordinator also removes expired ids
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> time 8d
  - T
  info: transaction state changed, Empty to Dead: the transactional id expired
> A inits id=U
  A inits: ok 1001/0
  + U Empty 1001/0 []
  info: transaction state changed: a producer was initialized
> coordinator restarts
> time 1h
> A describes
  A describes: TRANSACTIONAL_ID_NOT_FOUND
> A describes id=U
  A describes: Empty 1001/0 [] timeout 60000, began never

# an id expires exactly after the expiration time, and is reported missing once that is committed
> given set transactional.id.expiration.ms=3600000; coordinator restarts; A inits; A aborts
  + T CompleteAbort 1000/1 [] client 2
> given time 1ms; B inits id=U; B aborts id=U
  + U CompleteAbort 1001/1 [] client 2
> log holds
> time 3599999ms
  - T
  info: transaction state changed, CompleteAbort to Dead: the transactional id expired
> A describes
> log commits
  A describes: TRANSACTIONAL_ID_NOT_FOUND
> A lists
  A lists: U=CompleteAbort(1001)
