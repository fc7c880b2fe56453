# a new producer fences the previous one
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> B inits
  B inits: CONCURRENT_TRANSACTIONS
  + T PrepareAbort 1000/1 [t-0] client 2
  marker to t-0: abort 1000/1 of term 0, version 2
  info: transaction state changed, Ongoing to PrepareAbort: a producer was initialized
> partitions answer
  + T CompleteAbort 1000/1 [] client 2
> B inits
  B inits: ok 1000/2
  + T Empty 1000/2 [] client 2
  info: transaction state changed, CompleteAbort to Empty: a producer was initialized
> A adds t-1
  A adds: PRODUCER_FENCED
> A verifies t-0
  A verifies: PRODUCER_FENCED
> A commits
  A commits: PRODUCER_FENCED
> A aborts
  A aborts: PRODUCER_FENCED
> A adds t-1 version=0
  A adds: PRODUCER_FENCED
> A commits version=0
  A commits: PRODUCER_FENCED
> A inits again=yes
  A inits: PRODUCER_FENCED
> B adds t-0
  B adds: ok
  + T Ongoing 1000/2 [t-0] client 2

# a new producer fences the previous one with transaction.version 1
> feature 1
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0 version=0
  A adds: ok
  + T Ongoing 1000/0 [t-0]
> B inits
  B inits: CONCURRENT_TRANSACTIONS
  + T PrepareAbort 1000/1 [t-0]
  marker to t-0: abort 1000/1 of term 0, version 0
  info: transaction state changed, Ongoing to PrepareAbort: a producer was initialized
> partitions answer
  + T CompleteAbort 1000/1 []
> B inits
  B inits: ok 1000/2
  + T Empty 1000/2 []
  info: transaction state changed, CompleteAbort to Empty: a producer was initialized
> A adds t-1 version=0
  A adds: PRODUCER_FENCED
> A commits version=0
  A commits: PRODUCER_FENCED
> A aborts version=0
  A aborts: PRODUCER_FENCED
> A inits again=yes
  A inits: PRODUCER_FENCED
> B adds t-0 version=0
  B adds: ok
  + T Ongoing 1000/2 [t-0]

# initializing a producer without an open transaction writes no markers
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> B inits
  B inits: ok 1000/1
  + T Empty 1000/1 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: PRODUCER_FENCED
> B adds t-0
  B adds: ok
  + T Ongoing 1000/1 [t-0] client 2

# a producer that continues after an error gets the next epoch, and its transaction is aborted
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> A inits again=yes
  A inits: CONCURRENT_TRANSACTIONS
  + T PrepareAbort 1000/1 [t-0] client 2
  marker to t-0: abort 1000/1 of term 0, version 2
  info: transaction state changed, Ongoing to PrepareAbort: a producer was initialized
> partitions answer
  + T CompleteAbort 1000/1 [] client 2
> A inits again=yes
  A inits: ok 1000/1
  + T Empty 1000/1 [] client 2
  info: transaction state changed, CompleteAbort to Empty: the producer continues
> A adds t-0
  A adds: ok
  + T Ongoing 1000/1 [t-0] client 2

# a producer that continues without an open transaction gets the next epoch
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A inits again=yes
  A inits: ok 1000/1
  + T Empty 1000/1 []
  info: transaction state changed: the producer continues
> A inits again=yes
  A inits: ok 1000/2
  + T Empty 1000/2 []
  info: transaction state changed: the producer continues

# repeating InitProducerId after a lost response fences nobody
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A inits again=yes
  A inits: ok 1000/1
  + T Empty 1000/1 []
  info: transaction state changed: the producer continues
> A inits as=1000/0
  A inits: ok 1000/1
  + T Empty 1000/1 []
> A inits as=1000/0
  A inits: ok 1000/1
  + T Empty 1000/1 []
> A adds t-0
  A adds: ok
  + T Ongoing 1000/1 [t-0] client 2

# repeating InitProducerId fails if another producer has been initialized since
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A inits again=yes
  A inits: ok 1000/1
  + T Empty 1000/1 []
  info: transaction state changed: the producer continues
> B inits
  B inits: ok 1000/2
  + T Empty 1000/2 []
  info: transaction state changed: a producer was initialized
> A inits as=1000/0
  A inits: PRODUCER_FENCED
> A inits as=1000/1
  A inits: PRODUCER_FENCED
> B adds t-0
  B adds: ok
  + T Ongoing 1000/2 [t-0] client 2

# a producer with an old epoch cannot abort the transaction of its successor
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> B inits
  B inits: ok 1000/1
  + T Empty 1000/1 []
  info: transaction state changed: a producer was initialized
> B adds t-0
  B adds: ok
  + T Ongoing 1000/1 [t-0] client 2
> A inits again=yes
  A inits: PRODUCER_FENCED
> B commits
  B commits: ok 1000/2
  + T PrepareCommit 1000/2 [t-0] client 2
  marker to t-0: commit 1000/2 of term 0, version 2

# a producer id that never belonged to the transactional id is fenced
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A inits as=77/0
  A inits: PRODUCER_FENCED
> A inits as=77/32766
  A inits: PRODUCER_FENCED

# a new transactional id gets a new producer id, whatever the client sends
> A inits as=77/5
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: the producer continues

# an epoch that is too high is rejected
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> A adds t-1 as=1000/1
  A adds: PRODUCER_FENCED
> A commits as=1000/1
  A commits: PRODUCER_FENCED
> A commits as=1000/7
  A commits: PRODUCER_FENCED
> A aborts as=1000/1 version=0
  A aborts: PRODUCER_FENCED

# if the coordinator crashes before fencing is committed, the client can try again
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> log holds
> B inits
  + T PrepareAbort 1000/1 [t-0] client 2
  info: transaction state changed, Ongoing to PrepareAbort: a producer was initialized
> coordinator restarts
  B inits: rejected, not-leader
> log commits
  marker to t-0: abort 1000/1 of term 1, version 2
> partitions answer
  + T CompleteAbort 1000/1 [] client 2
> B inits
  B inits: ok 1000/2
  + T Empty 1000/2 [] client 2
  info: transaction state changed, CompleteAbort to Empty: a producer was initialized

# a new transactional id must be retried while no producer id is available
> ids none
> A inits
  A inits: COORDINATOR_LOAD_IN_PROGRESS
> ids 500
> A inits
  A inits: ok 500/0
  + T Empty 500/0 []
  info: transaction state changed: a producer was initialized

# InitProducerId accepts only the current epoch, and the previous one as a retry
> given A inits; A inits again=yes; A inits again=yes; A describes
  A describes: Empty 1000/2 [] timeout 60000, began never
> A inits as=1000/0
  A inits: PRODUCER_FENCED
> A inits as=1000/3
  A inits: PRODUCER_FENCED
> A inits as=1001/2
  A inits: PRODUCER_FENCED
> A inits as=1000/1
  A inits: ok 1000/2
  + T Empty 1000/2 []

# a producer that was fenced with transaction.version 1 cannot repeat an earlier InitProducerId
> given feature 1; A inits; A inits again=yes; A adds t-0 version=0; B inits; partitions answer
  + T CompleteAbort 1000/2 []
> A inits as=1000/0
  A inits: PRODUCER_FENCED
> A inits as=1000/1
  A inits: PRODUCER_FENCED

# another producer id can neither extend nor end a transaction
> given A inits; A adds t-0
  + T Ongoing 1000/0 [t-0] client 2
> B adds t-1 as=999/0
  B adds: INVALID_PRODUCER_ID_MAPPING
> B adds t-1 as=1001/0
  B adds: INVALID_PRODUCER_ID_MAPPING
> B commits as=1001/0
  B commits: INVALID_PRODUCER_ID_MAPPING
> B commits as=1001/0 version=0
  B commits: INVALID_PRODUCER_ID_MAPPING
> B inits as=999/0
  B inits: PRODUCER_FENCED
> B inits as=1001/0
  B inits: PRODUCER_FENCED
> B inits as=999/32766
  B inits: PRODUCER_FENCED

# a producer learns that it is fenced only once that is committed
> given A inits; C inits id=other; log holds; B inits
  info: transaction state changed: a producer was initialized
> A adds t-0
> A verifies t-0
> A commits
> A inits again=yes
> C describes id=other
  C describes: Empty 1001/0 [] timeout 60000, began never
> log commits
  B inits: ok 1000/1
  A adds: PRODUCER_FENCED
  A verifies: PRODUCER_FENCED
  A commits: PRODUCER_FENCED
  A inits: PRODUCER_FENCED
