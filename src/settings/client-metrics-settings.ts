/** The settings of client-metrics subscriptions (KIP-714): the table, and their validation. */
import {
  invalidSetting,
  isSettingProblem,
  type SettingDefinition,
  type SettingProblem,
  SettingsTable,
  type SettingValues,
  settingOfType,
} from './definition';

const int = settingOfType('int');
const list = settingOfType('list');

const anyList = { kind: 'list', values: [], mayBeEmpty: true } as const;

export const CLIENT_METRICS_SETTINGS = new SettingsTable<SettingDefinition>([
  list('metrics', '', 'medium', 'Prefixes of the metrics that clients send; `*` means all.', {
    valid: anyList,
  }),
  int('interval.ms', '300000', 'medium', 'How often clients send their metrics.'),
  list(
    'match',
    '',
    'medium',
    'Which clients send metrics, as name=regular expression; if empty, all clients do.',
    { valid: anyList },
  ),
]);

/** The properties of a client that `match` can contain. */
const MATCHED = new Set([
  'client_instance_id',
  'client_id',
  'client_software_name',
  'client_software_version',
  'client_source_address',
  'client_source_port',
]);

/**
 * Validates the settings that a subscription would have after a change. `patternProblem` says why a
 * regular expression cannot be used, or returns undefined.
 */
export function validateClientMetricsSettings(
  subscription: string,
  overrides: ReadonlyMap<string, string>,
  patternProblem: (pattern: string) => string | undefined,
): SettingProblem | undefined {
  if (subscription === '') return invalidRequest("Subscription name can't be empty");
  for (const name of overrides.keys()) {
    if (!CLIENT_METRICS_SETTINGS.has(name)) {
      return invalidRequest(`Unknown client metrics configuration: ${name}`);
    }
  }
  const values = CLIENT_METRICS_SETTINGS.parse(overrides);
  if (isSettingProblem(values)) return values;
  return intervalProblem(values, overrides) ?? matchProblem(values, patternProblem);
}

function intervalProblem(
  values: SettingValues,
  overrides: ReadonlyMap<string, string>,
): SettingProblem | undefined {
  if (!overrides.has('interval.ms')) return undefined;
  const interval = Number(values.get('interval.ms'));
  if (interval >= 100 && interval <= 3_600_000) return undefined;
  return invalidRequest(`interval.ms is ${interval}: set it to a value from 100 to 3600000.`);
}

function matchProblem(
  values: SettingValues,
  patternProblem: (pattern: string) => string | undefined,
): SettingProblem | undefined {
  for (const condition of values.get('match') as readonly string[]) {
    const [name = '', pattern = '', ...rest] = condition.split('=');
    const invalid = `match has the invalid condition '${condition}'`;
    const isPair = pattern !== '' && rest.every((part) => part === '');
    if (!isPair) return invalidSetting(`${invalid}: write property=pattern.`);
    if (!MATCHED.has(name.trim())) {
      return invalidSetting(`${invalid}: start with one of ${[...MATCHED].join(', ')}.`);
    }
    const problem = patternProblem(pattern.trim());
    if (problem !== undefined) return invalidSetting(`${invalid}. ${problem}`);
  }
  return undefined;
}

const invalidRequest = (message: string): SettingProblem => ({ error: 'INVALID_REQUEST', message });
