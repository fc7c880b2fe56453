# requests of an older or a newer generation are rejected while the group waits for the assignment
> given A joins version=3; B joins version=3; A joins
  g is CompletingRebalance 2 [A-1 B-2]
> A syncs generation=1 assigns=A:t-0
  A syncs: ILLEGAL_GENERATION
> A syncs generation=3 assigns=A:t-0
  A syncs: ILLEGAL_GENERATION
> B syncs generation=1
  B syncs: ILLEGAL_GENERATION
> B beats generation=1
  B beats: ILLEGAL_GENERATION
> B beats generation=3
  B beats: ILLEGAL_GENERATION
> B beats
  B beats: ok

# requests of an older or a newer generation are rejected in a stable group, and extend no session
> given A joins version=3; B joins version=3; A joins; B syncs; A syncs; time 4s
  g is Stable 2 [A-1 B-2]
> B syncs generation=1
  B syncs: ILLEGAL_GENERATION
> B syncs generation=3
  B syncs: ILLEGAL_GENERATION
> B beats generation=1
  B beats: ILLEGAL_GENERATION
> B beats generation=3
  B beats: ILLEGAL_GENERATION
> B commits t-0=1 generation=1
  B commits: topics [name t, partitions [ILLEGAL_GENERATION, partitionIndex 0]]
> B commits t-0=1 generation=3
  B commits: topics [name t, partitions [ILLEGAL_GENERATION, partitionIndex 0]]
> timers
  session g A-1 in 6000 ms, session g B-2 in 6000 ms

# requests of an older generation are rejected while the members rejoin
> given A joins version=3; B joins version=3; A joins; B syncs; A syncs; A joins
  g is PreparingRebalance 2 [A-1(joining) B-2]
> B syncs generation=1
  B syncs: ILLEGAL_GENERATION
> B beats generation=1
  B beats: ILLEGAL_GENERATION
> B commits t-0=1 generation=1
  B commits: topics [name t, partitions [ILLEGAL_GENERATION, partitionIndex 0]]

# an unknown member is reported before a wrong generation, and that before a wrong protocol
> given A joins version=3; A syncs
  g is Stable 1 [A-1]
> A syncs id=other generation=0
  A syncs: UNKNOWN_MEMBER_ID
> A beats id=other generation=0
  A beats: UNKNOWN_MEMBER_ID
> A commits t-0=1 id=other generation=0
  A commits: topics [name t, partitions [UNKNOWN_MEMBER_ID, partitionIndex 0]]
> A syncs generation=0 protocol=sticky
  A syncs: ILLEGAL_GENERATION

# only the leader assigns, and only once for each generation
> given A joins version=3; B joins version=3; A joins
  g is CompletingRebalance 2 [A-1 B-2]
> B syncs assigns=B:t-0
  g is CompletingRebalance 2 [A-1 B-2(syncing)]
> A syncs assigns=A:t-0,B:t-1
  B syncs: protocolType consumer, protocolName range, assignment t-1
  A syncs: protocolType consumer, protocolName range, assignment t-0
  + group g generation 2, range [A-1=t-0 B-2=t-1]
  g is Stable 2 [A-1 B-2]
> A syncs assigns=A:t-1,B:t-0
  A syncs: protocolType consumer, protocolName range, assignment t-0

# a member id that has not joined yet is good only for the JoinGroup of a dynamic member
> given A joins version=3; A syncs; B joins
  g is Stable 1 [A-1 B-2?]
> B joins instance=one
  B joins: UNKNOWN_MEMBER_ID, memberId B-2
> B syncs generation=1
  B syncs: UNKNOWN_MEMBER_ID
> B beats generation=1
  B beats: UNKNOWN_MEMBER_ID
> B commits t-0=1 generation=1
  B commits: topics [name t, partitions [UNKNOWN_MEMBER_ID, partitionIndex 0]]

# a transaction commits offsets for a current member, or without naming any
> given A joins instance=one; B joins version=3; A joins instance=one
  g is CompletingRebalance 2 [one-1 B-2]
> A commits t-0=1 transaction=7 generation=1
  A commits: topics [name t, partitions [ILLEGAL_GENERATION, partitionIndex 0]]
> A commits t-0=1 transaction=7 generation=3
  A commits: topics [name t, partitions [ILLEGAL_GENERATION, partitionIndex 0]]
> A commits t-0=1 transaction=7 generation=-1
  A commits: topics [name t, partitions [ILLEGAL_GENERATION, partitionIndex 0]]
> X commits t-0=1 transaction=7 generation=0
  X commits: topics [name t, partitions [UNKNOWN_MEMBER_ID, partitionIndex 0]]
> X commits t-0=1 transaction=7 generation=2
  X commits: topics [name t, partitions [UNKNOWN_MEMBER_ID, partitionIndex 0]]
> X commits t-0=1 transaction=7 instance=one
  X commits: topics [name t, partitions [FENCED_INSTANCE_ID, partitionIndex 0]]
> A commits t-0=1 transaction=7
  A commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 1
> X commits t-0=2 transaction=7
  X commits: topics [name t, partitions [partitionIndex 0]]
  + offset g t-0 2

# a transaction cannot commit offsets with a generation if the group does not exist
> A commits t-0=1 transaction=7 generation=0 version=5
  A commits: topics [name t, partitions [ILLEGAL_GENERATION, partitionIndex 0]]
> A commits t-0=1 transaction=7 generation=0 version=6
  A commits: topics [name t, partitions [GROUP_ID_NOT_FOUND, partitionIndex 0]]

# a member that is removed while its SyncGroup waits is told so
> given A joins version=3; B joins version=3; A joins; B syncs
  g is CompletingRebalance 2 [A-1 B-2(syncing)]
> B leaves
  B syncs: UNKNOWN_MEMBER_ID
  B leaves: members [memberId B-2]
  g is PreparingRebalance 2 [A-1]

# a LeaveGroup that names no member removes nobody
> given A joins version=3; A syncs
  g is Stable 1 [A-1]
> X leaves
  X leaves: members [UNKNOWN_MEMBER_ID]
> X leaves members=one
  X leaves: members [UNKNOWN_MEMBER_ID, groupInstanceId one]
> A leaves instance=one
  A leaves: members [UNKNOWN_MEMBER_ID, memberId A-1, groupInstanceId one]

# a static member that was replaced cannot continue by omitting its group instance id
> given A joins instance=one; A syncs; B joins instance=one
  g is Stable 1 [one-2]
> A beats
  A beats: UNKNOWN_MEMBER_ID
> timers
  session g one-2 in 10000 ms

# a member of a group that does not exist is unknown, whatever its protocols
> A joins id=old protocols=
  A joins: UNKNOWN_MEMBER_ID, memberId old
