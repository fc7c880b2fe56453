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
 * - `computes`: it mostly runs JVMs, compilers and test runners, so only a few run at a time.
 * - `alone`: its clients keep both cores busy until it ends, so any delay also costs CPU time.
 * - `timed`: it has time limits that a busy machine can break, so these suites run last. Use this
 *   for a new suite until you have seen it pass on a very busy machine.
 *
 * The figures are the wall time and the CPU time in seconds, from the table at the end of
 * `.ci/run --all` on two slow cores. Other suites ran at the same time, so most take much less time
 * alone.
 */
const ROWS = [
  ['image', 'all', 'waits', 1066, 99],
  ['librdkafka', 'all', 'waits', 406, 150],
  ['share-librdkafka', 'all', 'waits', 318, 87],
  ['chaos', 'ci', 'waits', 300, 150],
  ['disks', 'ci', 'waits', 15, 7],
  ['reset', 'ci', 'waits', 142, 43],
  ['reset-cluster', 'all', 'waits', 86, 34],
  ['reset-random', 'ci', 'waits', 35, 14],
  ['reset-random-cluster', 'all', 'waits', 68, 23],
  ['reset-streams', 'all', 'waits', 61, 23],
  ['kcat', 'ci', 'waits', 47, 7],
  ['old-clients', 'ci', 'waits', 30, 11],
  ['registry-serializers', 'ci', 'waits', 104, 35],
  ['registry-serializers-go', 'all', 'waits', 139, 42],
  ['groups', 'ci', 'waits', 121, 56],
  ['share', 'ci', 'waits', 109, 53],
  ['share-more', 'all', 'waits', 92, 56],
  ['streams-groups', 'ci', 'waits', 56, 29],
  ['streams-connect', 'all', 'waits', 173, 48],

  ['packages', 'ci', 'computes', 1536, 469],
  ['embed', 'ci', 'computes', 177, 119],
  ['http-mocks', 'ci', 'computes', 95, 48],
  ['node', 'ci', 'computes', 112, 62],
  ['windows', 'all', 'computes', 159, 24],
  ['install', 'ci', 'computes', 155, 50],
  ['api', 'ci', 'computes', 20, 10],
  ['commands', 'ci', 'computes', 121, 65],
  ['kafka-tools', 'ci', 'computes', 566, 162],
  ['registry-protoc', 'ci', 'computes', 25, 17],
  ['registry-avro', 'ci', 'computes', 37, 22],
  ['console', 'all', 'computes', 53, 24],
  ['cluster', 'ci', 'computes', 48, 20],
  ['java', 'ci', 'computes', 160, 64],
  ['mixed', 'ci', 'computes', 56, 26],
  ['moving', 'all', 'computes', 46, 33],
  ['security', 'ci', 'computes', 18, 6],
  ['mixed-security', 'all', 'computes', 60, 30],
  ['compaction', 'all', 'computes', 98, 56],
  ['release', 'all', 'computes', 480, 240],
  ['kafka-log-dirs', 'all', 'computes', 70, 35],
  ['kafka-log-dirs-and-back', 'all', 'computes', 93, 56],
  ['share-state', 'all', 'computes', 64, 33],

  ['moving-clusters', 'all', 'alone', 138, 223],

  ['kafkajs', 'all', 'timed', 306, 231],
  ['examples', 'ci', 'timed', 271, 156],
  ['guarantees', 'ci', 'timed', 400, 318],
  ['groups-librdkafka', 'all', 'timed', 480, 138],
  ['false-passes', 'ci', 'timed', 108, 120],
  ['sinks', 'ci', 'timed', 193, 122],
  ['diagnoses', 'ci', 'timed', 81, 61],
  ['idle', 'ci', 'timed', 112, 42],
  ['prometheus', 'ci', 'timed', 63, 36],
  ['differences', 'all', 'timed', 51, 32],

  ['differences-kafka', 'reference', 'timed'],
  ['groups-kafka', 'reference', 'computes'],
  ['share-kafka', 'reference', 'computes'],
  ['share-librdkafka-kafka', 'reference', 'timed'],
  ['streams-groups-kafka', 'reference', 'computes'],
];

module.exports = ROWS.map(([name, scope, load, seconds = 0]) => ({ name, scope, load, seconds }));
