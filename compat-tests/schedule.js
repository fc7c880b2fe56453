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
  ['image', 'all', 'waits', 836, 79],
  ['librdkafka', 'all', 'waits', 372, 124],
  ['share-librdkafka', 'all', 'waits', 282, 79],
  ['chaos', 'ci', 'waits', 221, 107],
  ['disks', 'ci', 'waits', 10, 5],
  ['reset', 'ci', 'waits', 72, 29],
  ['reset-cluster', 'all', 'waits', 53, 23],
  ['reset-random', 'ci', 'waits', 27, 10],
  ['reset-random-cluster', 'all', 'waits', 38, 16],
  ['reset-streams', 'all', 'waits', 55, 19],
  ['kcat', 'ci', 'waits', 35, 5],
  ['old-clients', 'ci', 'waits', 19, 8],
  ['registry-serializers', 'ci', 'waits', 85, 27],
  ['registry-serializers-go', 'all', 'waits', 72, 29],
  ['groups', 'ci', 'waits', 77, 37],
  ['share', 'ci', 'waits', 65, 37],
  ['share-more', 'all', 'waits', 69, 46],
  ['streams-groups', 'ci', 'waits', 36, 21],
  ['streams-connect', 'all', 'waits', 128, 37],

  ['packages', 'ci', 'computes', 1226, 378],
  ['embed', 'ci', 'computes', 115, 86],
  ['http-mocks', 'ci', 'computes', 52, 30],
  ['node', 'ci', 'computes', 74, 40],
  ['windows', 'all', 'computes', 109, 16],
  ['install', 'ci', 'computes', 57, 26],
  ['api', 'ci', 'computes', 14, 8],
  // A release waits for all suites of the scope `ci`, and the site must not block it.
  ['site', 'all', 'computes', 213, 107],
  ['facts', 'all', 'computes', 40, 13],
  ['damaged-batches', 'all', 'computes', 60, 40],
  ['commands', 'ci', 'computes', 73, 40],
  ['tour', 'ci', 'computes', 38, 31],
  ['kafka-tools', 'ci', 'computes', 357, 116],
  ['registry-protoc', 'ci', 'computes', 16, 10],
  ['registry-avro', 'ci', 'computes', 23, 14],
  ['console', 'all', 'computes', 34, 14],
  ['cluster', 'ci', 'computes', 32, 13],
  ['java', 'ci', 'computes', 118, 40],
  ['mixed', 'ci', 'computes', 45, 17],
  ['moving', 'all', 'computes', 31, 20],
  ['security', 'ci', 'computes', 14, 4],
  ['mixed-security', 'all', 'computes', 32, 18],
  ['compaction', 'all', 'computes', 63, 35],
  ['memory', 'all', 'computes', 30, 15],
  ['release', 'all', 'computes', 1340, 474],
  ['kafka-log-dirs', 'all', 'computes', 38, 21],
  ['kafka-log-dirs-and-back', 'all', 'computes', 67, 37],
  ['share-state', 'all', 'computes', 33, 19],

  ['apache-kafka', 'all', 'alone', 276, 437],
  ['moving-clusters', 'all', 'alone', 116, 171],

  ['kafkajs', 'all', 'timed', 232, 162],
  ['examples', 'ci', 'timed', 241, 150],
  ['guarantees', 'ci', 'timed', 276, 222],
  ['groups-librdkafka', 'all', 'timed', 498, 119],
  ['false-passes', 'ci', 'timed', 103, 108],
  ['sinks', 'ci', 'timed', 122, 109],
  ['sink-recipes', 'all', 'timed', 60, 15],
  ['diagnoses', 'ci', 'timed', 72, 55],
  ['idle', 'ci', 'timed', 93, 40],
  // It builds the wheel and the jar, so it must not run at the same time as `packages`.
  ['options', 'ci', 'timed', 80, 80],
  ['clients', 'ci', 'timed', 45, 25],
  ['prometheus', 'ci', 'timed', 33, 27],
  ['production-settings', 'all', 'timed', 60, 30],
  ['differences', 'all', 'timed', 30, 25],

  ['differences-kafka', 'reference', 'timed'],
  ['groups-kafka', 'reference', 'computes'],
  ['share-kafka', 'reference', 'computes'],
  ['share-librdkafka-kafka', 'reference', 'timed'],
  ['streams-groups-kafka', 'reference', 'computes'],
];

module.exports = ROWS.map(([name, scope, load, seconds = 0]) => ({ name, scope, load, seconds }));
