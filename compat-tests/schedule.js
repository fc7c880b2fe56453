/**
 * When and how each suite runs. `.ci/run` starts the suites with the longest wall time first.
 *
 * `scope` says which runs include the suite:
 *
 * - `ci`: all runs, but its long cases only with `--all`.
 * - `all`: only `--all`.
 * - `reference`: only `--reference`. Such a suite involves no ottla broker. It shows that a
 *   scenario expects what Apache Kafka does, so run it when the scenario or Kafka's version
 *   changes.
 *
 * `load` says what may run at the same time:
 *
 * - `waits`: it mostly waits for timers and containers, so several of these run beside other work.
 * - `computes`: it mostly runs JVMs, compilers and test runners, so only one or two run at a time.
 * - `alone`: its clients keep both cores busy until it ends, so any delay also costs CPU time.
 * - `timed`: it has time limits that a busy machine can break, so these suites run last. Use this
 *   for a new suite until you have seen it pass on a very busy machine.
 *
 * The figures are the wall time and, where it was recorded, the CPU time in seconds, with all long
 * cases on two cores. Other suites ran at the same time, so most take much less time alone. The
 * table at the end of `.ci/run --all` has current figures.
 */
const ROWS = [
  ['image', 'all', 'waits', 983, 216],
  ['librdkafka', 'all', 'waits', 392, 182],
  ['share-librdkafka', 'all', 'waits', 833, 101],
  ['chaos', 'ci', 'waits', 448],
  ['disks', 'ci', 'waits', 9, 6],
  ['reset', 'ci', 'waits', 120],
  ['reset-cluster', 'all', 'waits', 215, 42],
  ['reset-random', 'ci', 'waits', 59],
  ['reset-random-cluster', 'all', 'waits', 66, 15],
  ['reset-streams', 'all', 'waits', 84, 22],
  ['kcat', 'ci', 'waits', 37, 5],
  ['old-clients', 'ci', 'waits', 12, 8],
  ['registry-serializers', 'ci', 'waits', 26, 24],
  ['registry-serializers-go', 'all', 'waits', 28, 27],
  ['groups', 'ci', 'waits', 63, 64],
  ['share', 'ci', 'waits', 137, 70],
  ['share-more', 'all', 'waits', 116, 45],
  ['streams-groups', 'ci', 'waits', 29, 26],
  ['streams-connect', 'all', 'waits', 198, 43],

  ['packages', 'ci', 'computes', 1547, 415],
  ['embed', 'ci', 'computes', 123],
  ['http-mocks', 'ci', 'computes', 64, 46],
  ['node', 'ci', 'computes', 83, 44],
  ['windows', 'all', 'computes', 128, 16],
  ['install', 'ci', 'computes', 205, 95],
  ['examples', 'ci', 'computes', 184, 76],
  ['commands', 'ci', 'computes', 47, 37],
  ['kafka-tools', 'ci', 'computes', 209, 103],
  ['registry-protoc', 'ci', 'computes', 13, 9],
  ['registry-avro', 'ci', 'computes', 14, 12],
  ['console', 'all', 'computes', 24, 19],
  ['cluster', 'ci', 'computes', 24, 17],
  ['java', 'ci', 'computes', 127, 72],
  ['mixed', 'ci', 'computes', 37, 27],
  ['moving', 'all', 'computes', 36, 34],
  ['security', 'ci', 'computes', 14, 8],
  ['mixed-security', 'all', 'computes', 37, 24],
  ['compaction', 'all', 'computes', 63, 47],
  ['kafka-log-dirs', 'all', 'computes', 41, 34],
  ['kafka-log-dirs-and-back', 'all', 'computes', 135, 103],
  ['share-state', 'all', 'computes', 32, 29],

  ['moving-clusters', 'all', 'alone', 1177, 774],

  ['kafkajs', 'all', 'timed', 239, 247],
  ['guarantees', 'ci', 'timed', 264, 218],
  ['groups-librdkafka', 'all', 'timed', 1000, 86],
  ['false-passes', 'ci', 'timed', 127, 174],
  ['diagnoses', 'ci', 'timed', 149, 96],
  ['idle', 'ci', 'timed', 45, 45],
  ['prometheus', 'ci', 'timed', 30, 20],
  ['differences', 'all', 'timed', 26, 17],

  ['differences-kafka', 'reference', 'timed'],
  ['groups-kafka', 'reference', 'computes'],
  ['share-kafka', 'reference', 'computes'],
  ['share-librdkafka-kafka', 'reference', 'timed'],
  ['streams-groups-kafka', 'reference', 'computes'],
];

module.exports = ROWS.map(([name, scope, load, seconds = 0]) => ({ name, scope, load, seconds }));
