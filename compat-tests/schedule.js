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
 * alone. The third is the wall time without a sample, while up to two other suites ran. The jobs
 * of the nightly run and their timeouts follow from it. test/release/workflows.test.ts compares the
 * other timeouts with these figures.
 */
const ROWS = [
  ['image', 'all', 'waits', 806, 75, 1083],
  ['librdkafka', 'all', 'waits', 193, 60, 453],
  ['share-librdkafka', 'all', 'waits', 216, 25, 478],
  ['chaos', 'ci', 'waits', 249, 123, 330],
  ['disks', 'ci', 'waits', 10, 5, 16],
  ['reset', 'ci', 'waits', 82, 22, 78],
  ['reset-cluster', 'all', 'waits', 80, 25, 219],
  ['reset-random', 'ci', 'waits', 23, 10, 15],
  ['reset-random-cluster', 'all', 'waits', 18, 7, 35],
  ['reset-streams', 'all', 'waits', 49, 13, 63],
  ['kcat', 'ci', 'waits', 38, 5, 29],
  ['old-clients', 'ci', 'waits', 21, 9, 32],
  ['registry-serializers', 'ci', 'waits', 159, 41, 47],
  ['registry-serializers-go', 'all', 'waits', 130, 35, 38],
  ['groups', 'ci', 'waits', 97, 44, 118],
  ['share', 'ci', 'waits', 81, 43, 43],
  ['share-more', 'all', 'waits', 51, 23, 63],
  ['streams-groups', 'ci', 'waits', 35, 23, 27],
  ['streams-connect', 'all', 'waits', 111, 39, 65],

  ['packages', 'ci', 'computes', 1492, 543, 2513],
  ['embed', 'ci', 'computes', 133, 106, 192],
  ['http-mocks', 'ci', 'computes', 38, 22, 97],
  ['node', 'ci', 'computes', 45, 24, 174],
  ['windows', 'all', 'computes', 118, 14, 173],
  ['install', 'ci', 'computes', 134, 70, 104],
  ['api', 'ci', 'computes', 18, 13, 15],
  // A release waits for all suites of the scope `ci`, and the site must not block it.
  ['site', 'all', 'computes', 90, 85, 139],
  ['facts', 'all', 'computes', 22, 13, 26],
  ['damaged-batches', 'all', 'computes', 45, 19, 46],
  ['commands', 'ci', 'computes', 77, 50, 75],
  ['tour', 'ci', 'computes', 53, 37, 52],
  ['kafka-tools', 'ci', 'computes', 36, 28, 170],
  ['registry-protoc', 'ci', 'computes', 14, 7, 69],
  ['registry-avro', 'ci', 'computes', 30, 17, 31],
  ['console', 'all', 'computes', 32, 18, 59],
  ['cluster', 'ci', 'computes', 30, 14, 42],
  ['java', 'ci', 'computes', 110, 56, 164],
  ['mixed', 'ci', 'computes', 49, 22, 50],
  ['moving', 'all', 'computes', 40, 27, 54],
  ['security', 'ci', 'computes', 14, 4, 21],
  ['mixed-security', 'all', 'computes', 24, 12, 38],
  ['compaction', 'all', 'computes', 100, 51, 129],
  ['memory', 'all', 'computes', 12, 10, 39],
  ['release', 'all', 'computes', 989, 384, 1026],
  ['kafka-log-dirs', 'all', 'computes', 64, 31, 106],
  ['kafka-log-dirs-and-back', 'all', 'computes', 77, 47, 133],
  ['share-state', 'all', 'computes', 44, 22, 39],

  ['apache-kafka', 'all', 'alone', 119, 164, 1162],
  ['moving-clusters', 'all', 'alone', 104, 173, 639],

  ['kafkajs', 'all', 'timed', 232, 162, 519],
  ['examples', 'ci', 'timed', 215, 162, 489],
  ['guarantees', 'ci', 'timed', 180, 84, 507],
  ['groups-librdkafka', 'all', 'timed', 442, 104, 502],
  ['false-passes', 'ci', 'timed', 140, 65, 476],
  ['sinks', 'ci', 'timed', 68, 47, 150],
  ['sink-recipes', 'all', 'timed', 62, 22, 193],
  ['diagnoses', 'ci', 'timed', 147, 62, 78],
  ['isolation', 'ci', 'timed', 200, 130, 2920],
  ['idle', 'ci', 'timed', 49, 23, 109],
  // It builds the wheel and the jar, so it must not run at the same time as `packages`.
  ['options', 'ci', 'timed', 168, 64, 3202],
  ['clients', 'ci', 'timed', 22, 10, 67],
  ['prometheus', 'ci', 'timed', 62, 28, 42],
  ['production-settings', 'all', 'timed', 43, 25, 360],
  ['differences', 'all', 'timed', 63, 26, 77],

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
