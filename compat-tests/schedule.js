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
 * The figures are the wall time and the CPU time in seconds, with all long cases on two slow cores.
 * Other suites ran at the same time, so most take much less time alone. The table at the end of
 * `.ci/run --all` has current figures.
 */
const ROWS = [
  ['image', 'all', 'waits', 1004, 92],
  ['librdkafka', 'all', 'waits', 396, 140],
  ['share-librdkafka', 'all', 'waits', 730, 213],
  ['chaos', 'ci', 'waits', 365, 173],
  ['disks', 'ci', 'waits', 18, 8],
  ['reset', 'ci', 'waits', 132, 40],
  ['reset-cluster', 'all', 'waits', 137, 58],
  ['reset-random', 'ci', 'waits', 38, 13],
  ['reset-random-cluster', 'all', 'waits', 60, 19],
  ['reset-streams', 'all', 'waits', 80, 27],
  ['kcat', 'ci', 'waits', 41, 6],
  ['old-clients', 'ci', 'waits', 28, 11],
  ['registry-serializers', 'ci', 'waits', 69, 35],
  ['registry-serializers-go', 'all', 'waits', 99, 37],
  ['groups', 'ci', 'waits', 104, 53],
  ['share', 'ci', 'waits', 107, 51],
  ['share-more', 'all', 'waits', 96, 54],
  ['streams-groups', 'ci', 'waits', 48, 26],
  ['streams-connect', 'all', 'waits', 129, 45],

  ['packages', 'ci', 'computes', 1714, 683],
  ['embed', 'ci', 'computes', 135, 130],
  ['http-mocks', 'ci', 'computes', 106, 75],
  ['node', 'ci', 'computes', 103, 73],
  ['windows', 'all', 'computes', 108, 22],
  ['install', 'ci', 'computes', 386, 149],
  ['examples', 'ci', 'computes', 337, 145],
  ['commands', 'ci', 'computes', 76, 62],
  ['kafka-tools', 'ci', 'computes', 634, 162],
  ['registry-protoc', 'ci', 'computes', 37, 40],
  ['registry-avro', 'ci', 'computes', 24, 22],
  ['console', 'all', 'computes', 35, 23],
  ['cluster', 'ci', 'computes', 35, 19],
  ['java', 'ci', 'computes', 122, 68],
  ['mixed', 'ci', 'computes', 42, 23],
  ['moving', 'all', 'computes', 35, 29],
  ['security', 'ci', 'computes', 20, 6],
  ['mixed-security', 'all', 'computes', 35, 28],
  ['compaction', 'all', 'computes', 71, 56],
  ['kafka-log-dirs', 'all', 'computes', 50, 37],
  ['kafka-log-dirs-and-back', 'all', 'computes', 161, 125],
  ['share-state', 'all', 'computes', 41, 31],

  ['moving-clusters', 'all', 'alone', 242, 378],

  ['kafkajs', 'all', 'timed', 316, 283],
  ['guarantees', 'ci', 'timed', 265, 241],
  ['groups-librdkafka', 'all', 'timed', 761, 118],
  ['false-passes', 'ci', 'timed', 258, 318],
  ['diagnoses', 'ci', 'timed', 57, 48],
  ['idle', 'ci', 'timed', 91, 43],
  ['prometheus', 'ci', 'timed', 33, 27],
  ['differences', 'all', 'timed', 28, 22],

  ['differences-kafka', 'reference', 'timed'],
  ['groups-kafka', 'reference', 'computes'],
  ['share-kafka', 'reference', 'computes'],
  ['share-librdkafka-kafka', 'reference', 'timed'],
  ['streams-groups-kafka', 'reference', 'computes'],
];

module.exports = ROWS.map(([name, scope, load, seconds = 0]) => ({ name, scope, load, seconds }));
