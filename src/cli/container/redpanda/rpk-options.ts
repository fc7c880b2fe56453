/**
 * The options of `rpk`, Redpanda's command-line tool. ottla's own `rpk` accepts them, and the
 * compose reader uses them to find the topics that a service creates.
 */

/** The supported options of all subcommands, in the format of Node's `util.parseArgs`. */
export const RPK_OPTIONS = {
  brokers: { type: 'string' },
  'api-urls': { type: 'string' },
  'config-opt': { type: 'string', short: 'X', multiple: true },
  user: { type: 'string' },
  password: { type: 'string' },
  'sasl-mechanism': { type: 'string' },
  verbose: { type: 'boolean', short: 'v' },
  help: { type: 'boolean', short: 'h' },
  // rpk cluster health
  watch: { type: 'boolean', short: 'w' },
  'exit-when-healthy': { type: 'boolean', short: 'e' },
  // rpk topic create
  partitions: { type: 'string', short: 'p' },
  replicas: { type: 'string', short: 'r' },
  'topic-config': { type: 'string', short: 'c', multiple: true },
  'if-not-exists': { type: 'boolean' },
} as const;
