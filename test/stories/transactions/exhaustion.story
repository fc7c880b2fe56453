# if the epochs of a producer id are exhausted, the end of a transaction returns a new producer id
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> set producer epochs-used-up
  + T Empty 1000/32766 []
> A adds t-0
  A adds: ok
  + T Ongoing 1000/32766 [t-0] client 2
> A commits
  A commits: ok 1001/0
  + T PrepareCommit 1000/32767 [t-0] next 1001 client 2
  marker to t-0: commit 1000/32767 of term 0, version 2
> A adds t-0
  A adds: CONCURRENT_TRANSACTIONS
> A adds t-0 as=1001/0
  A adds: CONCURRENT_TRANSACTIONS
> partitions answer
  + T CompleteCommit 1001/0 [] before 1000 client 2
> A adds t-0
  A adds: ok
  + T Ongoing 1001/0 [t-0] client 2

# EndTxn that returned a new producer id can be repeated with the old one
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> set producer epochs-used-up
  + T Empty 1000/32766 []
> A adds t-0
  A adds: ok
  + T Ongoing 1000/32766 [t-0] client 2
> A commits
  A commits: ok 1001/0
  + T PrepareCommit 1000/32767 [t-0] next 1001 client 2
  marker to t-0: commit 1000/32767 of term 0, version 2
> partitions answer
  + T CompleteCommit 1001/0 [] before 1000 client 2
> A commits as=1000/32766
  A commits: ok 1001/0
> A aborts as=1000/32766
  A aborts: INVALID_TXN_STATE
> A commits as=1000/32765
  A commits: INVALID_PRODUCER_ID_MAPPING
> A adds t-0
  A adds: ok
  + T Ongoing 1001/0 [t-0] client 2
> A commits as=1000/32766
  A commits: INVALID_PRODUCER_ID_MAPPING

# an abort without an open transaction also returns a new producer id
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> set producer epochs-used-up
  + T Empty 1000/32766 []
> A aborts
  A aborts: ok 1001/0
  + T PrepareAbort 1000/32767 [] next 1001 client 2
  + T CompleteAbort 1001/0 [] before 1000 client 2
> A aborts as=1000/32766
  A aborts: ok 1001/0

# EndTxn must be retried while no producer id is available
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> set producer epochs-used-up
  + T Empty 1000/32766 []
> A adds t-0
  A adds: ok
  + T Ongoing 1000/32766 [t-0] client 2
> ids none
> A commits
  A commits: COORDINATOR_LOAD_IN_PROGRESS
> ids 2000
> A commits
  A commits: ok 2000/0
  + T PrepareCommit 1000/32767 [t-0] next 2000 client 2
  marker to t-0: commit 1000/32767 of term 0, version 2

# a new producer gets a new producer id if the epochs are exhausted
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> set producer epochs-used-up
  + T Empty 1000/32766 []
> B inits
  B inits: ok 1001/0
  + T Empty 1001/0 [] before 1000
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: INVALID_PRODUCER_ID_MAPPING
> B adds t-0
  B adds: ok
  + T Ongoing 1001/0 [t-0] client 2

# so does a producer that continues, and it can repeat the request with the old one
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> set producer epochs-used-up
  + T Empty 1000/32766 []
> A inits again=yes
  A inits: ok 1001/0
  + T Empty 1001/0 [] before 1000
  info: transaction state changed: the producer continues
> A inits as=1000/32766
  A inits: ok 1001/0
  + T Empty 1001/0 []
> A adds t-0
  A adds: ok
  + T Ongoing 1001/0 [t-0] client 2

# fencing uses the last epoch, which no client gets, and the next producer gets a new producer id
> feature 1
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> set producer epochs-used-up
  + T Empty 1000/32766 []
> A adds t-0 version=0
  A adds: ok
  + T Ongoing 1000/32766 [t-0]
> B inits
  B inits: CONCURRENT_TRANSACTIONS
  + T PrepareAbort 1000/32767 [t-0]
  marker to t-0: abort 1000/32767 of term 0, version 0
  info: transaction state changed, Ongoing to PrepareAbort: a producer was initialized
> partitions answer
  + T CompleteAbort 1000/32767 []
> A inits as=1000/32766
  A inits: PRODUCER_FENCED
> B inits
  B inits: ok 1001/0
  + T Empty 1001/0 [] before 1000
  info: transaction state changed, CompleteAbort to Empty: a producer was initialized

# with transaction.version 2, fencing itself changes the producer id
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> set producer epochs-used-up
  + T Empty 1000/32766 []
> A adds t-0
  A adds: ok
  + T Ongoing 1000/32766 [t-0] client 2
> B inits
  B inits: CONCURRENT_TRANSACTIONS
  + T PrepareAbort 1000/32767 [t-0] next 1001 client 2
  marker to t-0: abort 1000/32767 of term 0, version 2
  info: transaction state changed, Ongoing to PrepareAbort: a producer was initialized
> partitions answer
  + T CompleteAbort 1001/0 [] before 1000 client 2
> B inits
  B inits: ok 1001/1
  + T Empty 1001/1 [] client 2
  info: transaction state changed, CompleteAbort to Empty: a producer was initialized
> A inits as=1000/32766
  A inits: PRODUCER_FENCED
> A commits as=1000/32766
  A commits: INVALID_PRODUCER_ID_MAPPING

# a timed out transaction is aborted as soon as a producer id is available
> A inits
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> set producer epochs-used-up
  + T Empty 1000/32766 []
> A adds t-0
  A adds: ok
  + T Ongoing 1000/32766 [t-0] client 2
> ids none
> B inits
  B inits: COORDINATOR_LOAD_IN_PROGRESS
> time 2min
> ids 3000
> time 10s
  + T PrepareAbort 1000/32767 [t-0] next 3000 client 2
  marker to t-0: abort 1000/32767 of term 0, version 2
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 60000 ms

# InitProducerId with the last epoch must be retried while no producer id is available
> given A inits; set producer epochs-used-up
  + T Empty 1000/32766 []
> A inits as=1000/32765
  A inits: PRODUCER_FENCED
> A inits as=1000/32767
  A inits: PRODUCER_FENCED
> ids none
> A inits again=yes
  A inits: COORDINATOR_LOAD_IN_PROGRESS
> B inits
  B inits: COORDINATOR_LOAD_IN_PROGRESS

# the previous producer id is valid only together with its last epoch
> given A inits; set producer epochs-used-up; A inits again=yes; A describes
  A describes: Empty 1001/0 [] timeout 60000, began never
> A inits as=1000/0
  A inits: PRODUCER_FENCED
> A inits as=999/32766
  A inits: PRODUCER_FENCED
> A inits as=1002/32766
  A inits: PRODUCER_FENCED
> A inits as=1000/32766
  A inits: ok 1001/0
  + T Empty 1001/0 []

# a producer cannot get the new producer id of its successor
> given A inits; set producer epochs-used-up; B inits; B describes
  B describes: Empty 1001/0 [] timeout 60000, began never
> A inits again=yes
  A inits: PRODUCER_FENCED
> A aborts
  A aborts: PRODUCER_FENCED

# with the last epoch, an abort without an open transaction is no retry of the earlier commit
> given A inits; A adds t-0; A commits; partitions answer; set producer epochs-used-up
  + T CompleteCommit 1000/32766 [] client 2
> A commits
  A commits: INVALID_TXN_STATE
> A aborts
  A aborts: ok 1001/0
  + T PrepareAbort 1000/32767 [] next 1001 client 2
  + T CompleteAbort 1001/0 [] before 1000 client 2
