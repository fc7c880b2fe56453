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
 * The figures are the wall time and the CPU time in seconds, with all long cases on two slow cores.
 * Other suites ran at the same time, so most take much less time alone or with `--sample`. The
 * table at the end of `.ci/run --all` has current figures.
 */
const ROWS = [
  ['image', 'all', 'waits', 1039, 98],
  ['librdkafka', 'all', 'waits', 414, 158],
  ['share-librdkafka', 'all', 'waits', 804, 252],
  ['chaos', 'ci', 'waits', 330, 165],
  ['disks', 'ci', 'waits', 7, 5],
  ['reset', 'ci', 'waits', 105, 37],
  ['reset-cluster', 'all', 'waits', 113, 49],
  ['reset-random', 'ci', 'waits', 18, 11],
  ['reset-random-cluster', 'all', 'waits', 49, 18],
  ['reset-streams', 'all', 'waits', 58, 21],
  ['kcat', 'ci', 'waits', 36, 5],
  ['old-clients', 'ci', 'waits', 15, 9],
  ['registry-serializers', 'ci', 'waits', 88, 31],
  ['registry-serializers-go', 'all', 'waits', 146, 41],
  ['groups', 'ci', 'waits', 112, 48],
  ['share', 'ci', 'waits', 109, 49],
  ['share-more', 'all', 'waits', 96, 57],
  ['streams-groups', 'ci', 'waits', 40, 22],
  ['streams-connect', 'all', 'waits', 155, 46],

  ['packages', 'ci', 'computes', 1734, 666],
  ['embed', 'ci', 'computes', 153, 141],
  ['http-mocks', 'ci', 'computes', 100, 77],
  ['node', 'ci', 'computes', 92, 78],
  ['windows', 'all', 'computes', 124, 25],
  ['install', 'ci', 'computes', 431, 140],
  ['api', 'ci', 'computes', 20, 10],
  ['commands', 'ci', 'computes', 76, 56],
  ['kafka-tools', 'ci', 'computes', 616, 171],
  ['registry-protoc', 'ci', 'computes', 65, 49],
  ['registry-avro', 'ci', 'computes', 25, 22],
  ['console', 'all', 'computes', 32, 20],
  ['cluster', 'ci', 'computes', 32, 19],
  ['java', 'ci', 'computes', 131, 63],
  ['mixed', 'ci', 'computes', 42, 24],
  ['moving', 'all', 'computes', 40, 35],
  ['security', 'ci', 'computes', 13, 5],
  ['mixed-security', 'all', 'computes', 41, 29],
  ['compaction', 'all', 'computes', 64, 47],
  ['release', 'all', 'computes', 480, 240],
  ['kafka-log-dirs', 'all', 'computes', 43, 31],
  ['kafka-log-dirs-and-back', 'all', 'computes', 138, 104],
  ['share-state', 'all', 'computes', 38, 29],

  ['moving-clusters', 'all', 'alone', 191, 301],

  ['kafkajs', 'all', 'timed', 389, 304],
  ['examples', 'ci', 'timed', 351, 144],
  ['guarantees', 'ci', 'timed', 306, 264],
  ['groups-librdkafka', 'all', 'timed', 774, 138],
  ['false-passes', 'ci', 'timed', 218, 288],
  ['sinks', 'ci', 'timed', 169, 85],
  ['diagnoses', 'ci', 'timed', 69, 49],
  ['idle', 'ci', 'timed', 94, 39],
  ['prometheus', 'ci', 'timed', 37, 30],
  ['differences', 'all', 'timed', 29, 24],

  ['differences-kafka', 'reference', 'timed'],
  ['groups-kafka', 'reference', 'computes'],
  ['share-kafka', 'reference', 'computes'],
  ['share-librdkafka-kafka', 'reference', 'timed'],
  ['streams-groups-kafka', 'reference', 'computes'],
];

module.exports = ROWS.map(([name, scope, load, seconds = 0]) => ({ name, scope, load, seconds }));
