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
 * The first two figures are the wall time and the CPU time in seconds, from the table at the end of
 * `.ci/run --all` on two slow cores. Other suites ran at the same time, so most take much less time
 * alone. The third is a generous estimate of the wall time without a sample. The jobs of the
 * nightly run and their timeouts follow from it.
 */
const ROWS = [
  ['image', 'all', 'waits', 836, 79, 840],
  ['librdkafka', 'all', 'waits', 372, 124, 380],
  ['share-librdkafka', 'all', 'waits', 282, 79, 400],
  ['chaos', 'ci', 'waits', 221, 107, 260],
  ['disks', 'ci', 'waits', 10, 5, 10],
  ['reset', 'ci', 'waits', 72, 29, 80],
  ['reset-cluster', 'all', 'waits', 53, 23, 150],
  ['reset-random', 'ci', 'waits', 27, 10, 30],
  ['reset-random-cluster', 'all', 'waits', 38, 16, 40],
  ['reset-streams', 'all', 'waits', 55, 19, 60],
  ['kcat', 'ci', 'waits', 35, 5, 40],
  ['old-clients', 'ci', 'waits', 19, 8, 20],
  ['registry-serializers', 'ci', 'waits', 85, 27, 90],
  ['registry-serializers-go', 'all', 'waits', 72, 29, 80],
  ['groups', 'ci', 'waits', 77, 37, 80],
  ['share', 'ci', 'waits', 65, 37, 70],
  ['share-more', 'all', 'waits', 69, 46, 70],
  ['streams-groups', 'ci', 'waits', 36, 21, 40],
  ['streams-connect', 'all', 'waits', 128, 37, 130],

  ['packages', 'ci', 'computes', 1226, 378, 2800],
  ['embed', 'ci', 'computes', 115, 86, 150],
  ['http-mocks', 'ci', 'computes', 52, 30, 150],
  ['node', 'ci', 'computes', 74, 40, 120],
  ['windows', 'all', 'computes', 109, 16, 110],
  ['install', 'ci', 'computes', 57, 26, 60],
  ['api', 'ci', 'computes', 14, 8, 20],
  // A release waits for all suites of the scope `ci`, and the site must not block it.
  ['site', 'all', 'computes', 213, 107, 220],
  ['facts', 'all', 'computes', 40, 13, 40],
  ['damaged-batches', 'all', 'computes', 60, 40, 60],
  ['commands', 'ci', 'computes', 73, 40, 80],
  ['tour', 'ci', 'computes', 38, 31, 40],
  ['kafka-tools', 'ci', 'computes', 357, 116, 360],
  ['registry-protoc', 'ci', 'computes', 16, 10, 80],
  ['registry-avro', 'ci', 'computes', 23, 14, 30],
  ['console', 'all', 'computes', 34, 14, 40],
  ['cluster', 'ci', 'computes', 32, 13, 40],
  ['java', 'ci', 'computes', 118, 40, 120],
  ['mixed', 'ci', 'computes', 45, 17, 50],
  ['moving', 'all', 'computes', 31, 20, 40],
  ['security', 'ci', 'computes', 14, 4, 20],
  ['mixed-security', 'all', 'computes', 32, 18, 40],
  ['compaction', 'all', 'computes', 63, 35, 70],
  ['memory', 'all', 'computes', 30, 15, 30],
  ['release', 'all', 'computes', 1340, 474, 1700],
  ['kafka-log-dirs', 'all', 'computes', 38, 21, 40],
  ['kafka-log-dirs-and-back', 'all', 'computes', 67, 37, 130],
  ['share-state', 'all', 'computes', 33, 19, 40],

  ['apache-kafka', 'all', 'alone', 276, 437, 900],
  ['moving-clusters', 'all', 'alone', 116, 171, 200],

  ['kafkajs', 'all', 'timed', 232, 162, 300],
  ['examples', 'ci', 'timed', 241, 150, 250],
  ['guarantees', 'ci', 'timed', 276, 222, 280],
  ['groups-librdkafka', 'all', 'timed', 498, 119, 900],
  ['false-passes', 'ci', 'timed', 103, 108, 200],
  ['sinks', 'ci', 'timed', 122, 109, 130],
  ['sink-recipes', 'all', 'timed', 60, 15, 240],
  ['diagnoses', 'ci', 'timed', 72, 55, 80],
  ['idle', 'ci', 'timed', 93, 40, 100],
  // It builds the wheel and the jar, so it must not run at the same time as `packages`.
  ['options', 'ci', 'timed', 80, 80, 1500],
  ['clients', 'ci', 'timed', 45, 25, 400],
  ['prometheus', 'ci', 'timed', 33, 27, 40],
  ['production-settings', 'all', 'timed', 60, 30, 400],
  ['differences', 'all', 'timed', 30, 25, 30],

  ['differences-kafka', 'reference', 'timed'],
  ['groups-kafka', 'reference', 'computes'],
  ['share-kafka', 'reference', 'computes'],
  ['share-librdkafka-kafka', 'reference', 'timed'],
  ['streams-groups-kafka', 'reference', 'computes'],
];

module.exports = ROWS.map(([name, scope, load, seconds = 0, , fullSeconds]) => ({
  name,
  scope,
  load,
  seconds,
  fullSeconds,
}));
