# a transaction that times out is aborted with an epoch that its producer does not have
> A inits timeout=30s
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> time 25s
> time 15s
  + T PrepareAbort 1000/1 [t-0] client 2
  marker to t-0: abort 1000/1 of term 0, version 2
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 30000 ms
> partitions answer
  + T CompleteAbort 1000/1 [] client 2
> A commits
  A commits: INVALID_TXN_STATE
> A aborts
  A aborts: ok 1000/1
> A inits again=yes
  A inits: ok 1000/2
  + T Empty 1000/2 [] client 2
  info: transaction state changed, CompleteAbort to Empty: the producer continues
> A adds t-0
  A adds: ok
  + T Ongoing 1000/2 [t-0] client 2

# with version 1, a transaction that times out is aborted with the next epoch
> feature 1
> A inits timeout=30s
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0 version=0
  A adds: ok
  + T Ongoing 1000/0 [t-0]
> time 40s
  + T PrepareAbort 1000/1 [t-0]
  marker to t-0: abort 1000/1 of term 0, version 0
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 30000 ms
> partitions answer
  + T CompleteAbort 1000/1 []
> A commits version=0
  A commits: PRODUCER_FENCED
> A aborts version=0
  A aborts: PRODUCER_FENCED
> A adds t-1 version=0
  A adds: PRODUCER_FENCED
> A inits again=yes
  A inits: PRODUCER_FENCED

# with version 1, a fenced producer continues with the epoch after that of the coordinator
> feature 1
> A inits timeout=30s
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0 version=0
  A adds: ok
  + T Ongoing 1000/0 [t-0]
> time 40s
  + T PrepareAbort 1000/1 [t-0]
  marker to t-0: abort 1000/1 of term 0, version 0
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 30000 ms
> partitions answer
  + T CompleteAbort 1000/1 []
> B inits
  B inits: ok 1000/2
  + T Empty 1000/2 []
  info: transaction state changed, CompleteAbort to Empty: a producer was initialized
> B adds t-0 version=0
  B adds: ok
  + T Ongoing 1000/2 [t-0]

# each transaction has its own timeout
> A inits timeout=30s id=a
  A inits: ok 1000/0
  + a Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> B inits timeout=50s id=b
  B inits: ok 1001/0
  + b Empty 1001/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0 id=a
  A adds: ok
  + a Ongoing 1000/0 [t-0] client 2
> B adds t-1 id=b
  B adds: ok
  + b Ongoing 1001/0 [t-1] client 2
> time 40s
  + a PrepareAbort 1000/1 [t-0] client 2
  marker to t-0: abort 1000/1 of term 0, version 2
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 30000 ms
> time 10s
> time 10s
  + b PrepareAbort 1001/1 [t-1] client 2
  marker to t-1: abort 1001/1 of term 0, version 2
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 50000 ms

# adding partitions does not extend the timeout, and a new transaction starts it again
> A inits timeout=30s
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> time 20s
> A adds t-1
  A adds: ok
  + T Ongoing 1000/0 [t-0 t-1] client 2
> A commits
  A commits: ok 1000/1
  + T PrepareCommit 1000/1 [t-0 t-1] client 2
  marker to t-0: commit 1000/1 of term 0, version 2
  marker to t-1: commit 1000/1 of term 0, version 2
> partitions answer
  + T CompleteCommit 1000/1 [] client 2
> A adds t-0
  A adds: ok
  + T Ongoing 1000/1 [t-0] client 2
> time 20s
> A describes
  A describes: Ongoing 1000/1 [t-0] timeout 30000, began once
> time 21s
  + T PrepareAbort 1000/2 [t-0] client 2
  marker to t-0: abort 1000/2 of term 0, version 2
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 30000 ms

# no timer runs while no transaction is open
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
> partitions answer
  + T CompleteCommit 1000/1 [] client 2
> time 1h
> timers
  none

# a transaction that ends in time is not aborted
> A inits timeout=30s
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> time 29s
> A commits
  A commits: ok 1000/1
  + T PrepareCommit 1000/1 [t-0] client 2
  marker to t-0: commit 1000/1 of term 0, version 2
> time 20s

# a new coordinator continues the timeout
> A inits timeout=30s
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> time 20s
> coordinator restarts
> time 5s
> time 15s
  + T PrepareAbort 1000/1 [t-0] client 2
  marker to t-0: abort 1000/1 of term 1, version 2
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 30000 ms

# if the wall clock is set back, a transaction still has at most its timeout
> A inits timeout=30s
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> wall -1h
> coordinator restarts
> time 25s
> time 15s
  + T PrepareAbort 1000/1 [t-0] client 2
  marker to t-0: abort 1000/1 of term 1, version 2
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 30000 ms

# if the wall clock is set forward, a new coordinator aborts the transaction at the next check
> A inits timeout=30s
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> wall +1h
> time 9s
> coordinator restarts
> time 20s
  + T PrepareAbort 1000/1 [t-0] client 2
  marker to t-0: abort 1000/1 of term 1, version 2
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 30000 ms

# the abort is written again until the log accepts it
> A inits timeout=30s
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> log rejects not-enough-replicas
> time 40s
  warn: records could not be written to a log: the test rejects it
> log accepts
> time 1s
  + T PrepareAbort 1000/1 [t-0] client 2
  marker to t-0: abort 1000/1 of term 0, version 2
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 30000 ms
> partitions answer
  + T CompleteAbort 1000/1 [] client 2

# aborts that do not fit into one batch are written one after another
> A inits timeout=30s
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> B inits id=B timeout=30s
  B inits: ok 1001/0
  + B Empty 1001/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> B adds t-1 id=B
  B adds: ok
  + B Ongoing 1001/0 [t-1] client 2
> log takes 1
> time 41s
  + T PrepareAbort 1000/1 [t-0] client 2
  + B PrepareAbort 1001/1 [t-1] client 2
  marker to t-0: abort 1000/1 of term 0, version 2
  marker to t-1: abort 1001/1 of term 0, version 2
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 30000 ms
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 30000 ms

# the abort succeeds even if committing it takes longer than the transaction timeout
> A inits timeout=1ms
  A inits: ok 1000/0
  + T Empty 1000/0 []
  info: transaction state changed: a producer was initialized
> A adds t-0
  A adds: ok
  + T Ongoing 1000/0 [t-0] client 2
> log holds
> time 20s
  + T PrepareAbort 1000/1 [t-0] client 2
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 1 ms
> time 10min
> log commits
  marker to t-0: abort 1000/1 of term 0, version 2
> partitions answer
  + T CompleteAbort 1000/1 [] client 2

# a transaction times out although it and others keep adding partitions
> given A inits timeout=9s; B inits id=U; A adds t-0; time 8s; A adds t-1; B adds t-2 id=U
  + U Ongoing 1001/0 [t-2] client 2
> time 2s
  + T PrepareAbort 1000/1 [t-0 t-1] client 2
  marker to t-0: abort 1000/1 of term 0, version 2
  marker to t-1: abort 1000/1 of term 0, version 2
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 9000 ms
> timers
  timeouts in 10000 ms

# the check for timeouts stops after the last abort, and starts again with the next transaction
> given A inits timeout=5s; A adds t-0; time 10s; partitions answer
  + T CompleteAbort 1000/1 [] client 2
> timers
  none
> given A inits timeout=5s; A adds t-0
  + T Ongoing 1000/2 [t-0] client 2
> time 10s
  + T PrepareAbort 1000/3 [t-0] client 2
  marker to t-0: abort 1000/3 of term 0, version 2
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 5000 ms

# a change of the wall clock does not change a running timeout
> given A inits timeout=30s; A adds t-0; wall +1h; A adds t-1
  + T Ongoing 1000/0 [t-0 t-1] client 2
> time 30s
> time 10s
  + T PrepareAbort 1000/1 [t-0 t-1] client 2
  marker to t-0: abort 1000/1 of term 0, version 2
  marker to t-1: abort 1000/1 of term 0, version 2
  info: transaction state changed, Ongoing to PrepareAbort: it was open for longer than its timeout of 30000 ms

# a new coordinator starts no timeout for a transaction that is not open
> given A inits; B inits id=U; B adds t-0 id=U; B commits id=U
  marker to t-0: commit 1001/1 of term 0, version 2
> coordinator restarts
  marker to t-0: commit 1001/1 of term 1, version 2
> timers
  none

# a producer that is initialized again gets its new timeout
> given A inits timeout=30s; A adds t-0; A commits; partitions answer
  + T CompleteCommit 1000/1 [] client 2
> A inits timeout=5s
  A inits: ok 1000/2
  + T Empty 1000/2 [] client 2
  info: transaction state changed, CompleteCommit to Empty: a producer was initialized
> A describes
  A describes: Empty 1000/2 [] timeout 5000, began never
