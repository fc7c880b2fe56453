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
 * - `timed`: it has time limits that a busy machine can break, so these suites run last. Use this
 *   for a new suite until you have seen it pass on a very busy machine.
 *
 * The figures are the wall time and the CPU time in seconds, from the table at the end of
 * `.ci/run --all` on two cores. They were measured while other suites ran.
 */
const ROWS = [
  ['image', 'all', 'waits', 900, 0],
  ['librdkafka', 'all', 'waits', 400, 0],
  ['share-librdkafka', 'all', 'timed', 200, 0],
  ['chaos', 'ci', 'waits', 300, 0],
  ['disks', 'ci', 'waits', 10, 0],
  ['reset', 'ci', 'waits', 100, 0],
  ['reset-cluster', 'all', 'waits', 100, 0],
  ['reset-random', 'ci', 'waits', 100, 0],
  ['reset-random-cluster', 'all', 'waits', 100, 0],
  ['reset-streams', 'all', 'waits', 100, 0],
  ['kcat', 'ci', 'waits', 10, 0],
  ['old-clients', 'ci', 'waits', 10, 0],
  ['registry-serializers', 'ci', 'waits', 10, 0],
  ['registry-serializers-go', 'all', 'waits', 10, 0],
  ['groups', 'ci', 'waits', 60, 0],
  ['share', 'ci', 'waits', 150, 0],
  ['share-more', 'all', 'waits', 100, 0],
  ['streams-groups', 'ci', 'waits', 50, 0],
  ['streams-connect', 'all', 'waits', 100, 0],

  ['packages', 'ci', 'computes', 600, 0],
  ['embed', 'ci', 'computes', 100, 0],
  ['http-mocks', 'ci', 'computes', 50, 0],
  ['node', 'ci', 'computes', 100, 0],
  ['windows', 'all', 'computes', 100, 0],
  ['install', 'ci', 'computes', 100, 0],
  ['examples', 'ci', 'computes', 200, 0],
  ['commands', 'ci', 'computes', 30, 0],
  ['kafka-tools', 'ci', 'computes', 100, 0],
  ['registry-protoc', 'ci', 'computes', 30, 0],
  ['registry-avro', 'ci', 'computes', 30, 0],
  ['console', 'all', 'computes', 30, 0],
  ['cluster', 'ci', 'computes', 30, 0],
  ['java', 'ci', 'computes', 100, 0],
  ['mixed', 'ci', 'computes', 60, 0],
  ['moving', 'all', 'computes', 100, 0],
  ['moving-clusters', 'all', 'computes', 300, 0],
  ['security', 'ci', 'computes', 30, 0],
  ['mixed-security', 'all', 'computes', 100, 0],
  ['compaction', 'all', 'computes', 100, 0],
  ['kafka-log-dirs', 'all', 'computes', 60, 0],
  ['kafka-log-dirs-and-back', 'all', 'computes', 100, 0],
  ['share-state', 'all', 'computes', 60, 0],

  ['kafkajs', 'all', 'timed', 300, 0],
  ['guarantees', 'ci', 'timed', 400, 0],
  ['groups-librdkafka', 'all', 'timed', 400, 0],
  ['false-passes', 'ci', 'timed', 250, 0],
  ['diagnoses', 'ci', 'timed', 200, 0],
  ['prometheus', 'ci', 'timed', 30, 0],
  ['differences', 'all', 'timed', 60, 0],

  ['differences-kafka', 'reference', 'timed'],
  ['groups-kafka', 'reference', 'computes'],
  ['share-kafka', 'reference', 'computes'],
  ['share-librdkafka-kafka', 'reference', 'timed'],
  ['streams-groups-kafka', 'reference', 'computes'],
];

module.exports = ROWS.map(([name, scope, load, seconds = 0]) => ({ name, scope, load, seconds }));
