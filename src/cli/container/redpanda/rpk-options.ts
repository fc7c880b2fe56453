/** The options of `rpk` that ottla knows, for `parseArgs`. */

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
