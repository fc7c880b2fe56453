/**
 * The settings of one node. `settings.get('fetch.max.bytes')` returns the current value, whether or
 * not the setting can change while the node runs.
 */
import type { NodeId } from '../base/ids';
import { OperatorError } from '../base/operator-error';
import {
  BROKER_SETTINGS,
  type BrokerSettingName,
  type BrokerSettingValue,
} from './broker-settings';
import { isProviderSetting, type SecretSources } from './config-providers';
import {
  isSettingProblem,
  parseSetting,
  readSetting,
  type SettingDefinition,
  type SettingValue,
} from './definition';
import type { Leniency } from './differences';
import { DynamicLimits } from './dynamic-limits';
import { listenerPrefix, ScopedSettings, settingOfListener } from './listener-settings';

export type Role = 'broker' | 'controller';
/** Names and values as strings, as in `server.properties`. */
export type Properties = ReadonlyMap<string, string>;

/** Defaults that have changed since Kafka 2.4, by `ottla.compatibility.level`. */
const OLD_DEFAULTS: Readonly<Record<string, Properties>> = {
  '2.4': new Map([
    ['message.max.bytes', '1000012'],
    ['log.message.timestamp.after.max.ms', '9223372036854775807'],
  ]),
};

/** Kafka accepts any name after these: settings of plug-ins. */
const PREFIXES = ['rlmm.config.', 'rsm.config.', 'config.providers.'];

const SUPPORTED = BROKER_SETTINGS.definitions.filter(({ isIgnored }) => isIgnored !== true);
const UPDATABLE = SUPPORTED.filter(
  ({ update, ignoresUpdates }) => update !== undefined && ignoresUpdates !== true,
);

export class Settings {
  /** The properties that the node was started with. */
  readonly properties: Properties;
  /** The defaults that `ottla.compatibility.level` changes. */
  readonly oldDefaults: Properties;
  /** What replaces the current defaults of broker and topic settings. */
  readonly propertiesAndOldDefaults: Properties;
  readonly nodeId: NodeId;
  readonly roles: readonly Role[];
  /** The files, providers and URLs that dynamic settings may use. */
  readonly limits: DynamicLimits;
  readonly #values = new Map<string, SettingValue>();
  readonly #sources: SecretSources | undefined;
  /** The dynamic settings as they are in the metadata image. */
  #rawDynamic: readonly Properties[] = [];
  /** Without placeholders, and without the rejected ones. */
  #dynamic: readonly Properties[] = [];
  #rejected: ReadonlyMap<string, string> = new Map();

  /**
   * The placeholders in `properties` must be resolved already. `sources` are for those in dynamic
   * settings. Throws OperatorError if a value is missing or invalid.
   */
  constructor(properties: Properties, sources?: SecretSources) {
    this.properties = withNodeId(properties);
    this.#sources = sources;
    this.limits = new DynamicLimits(this.properties, sources);
    const level = this.properties.get('ottla.compatibility.level')?.trim() ?? '';
    this.oldDefaults = OLD_DEFAULTS[level] ?? new Map();
    this.propertiesAndOldDefaults =
      this.oldDefaults.size === 0
        ? this.properties
        : new Map([...this.oldDefaults, ...this.properties]);
    for (const definition of SUPPORTED) {
      this.#checkProperty(definition);
      this.#values.set(definition.name, this.#staticValue(definition));
    }
    for (const [name, text] of this.properties) {
      const definition = BROKER_SETTINGS.get(settingOfListener(name) ?? '');
      if (definition === undefined || definition.isIgnored === true) continue;
      checkText({ ...definition, name }, text);
    }
    this.nodeId = this.get('node.id');
    this.roles = this.get('process.roles') as readonly Role[];
    if (this.roles.length === 0) {
      throw new OperatorError('process.roles is empty: set it to broker, controller or both.');
    }
  }

  /** The current value. */
  get<N extends BrokerSettingName>(name: N): BrokerSettingValue<N> {
    return this.#values.get(name) as BrokerSettingValue<N>;
  }

  /**
   * Whether the node differs from Kafka in this way. The argument makes sure that the table in
   * `differences.ts` has a row for each caller.
   */
  isLenient(_difference: Leniency): boolean {
    return !this.get('ottla.strict');
  }

  /** The settings of a listener: `listener.name.<name>.<setting>` overrides `<setting>`. */
  ofListener(name: string): ScopedSettings {
    return new ScopedSettings(this, [listenerPrefix(name)]);
  }

  /** The text of a setting that was set dynamically or in the properties, with any prefix. */
  currentString(name: string): string | undefined {
    return this.#dynamicText(name) ?? this.properties.get(name);
  }

  /** The text in the properties, or else the default, of any setting that Kafka has. */
  staticString(name: string): string | null {
    return this.propertiesAndOldDefaults.get(name) ?? BROKER_SETTINGS.get(name)?.default ?? null;
  }

  /** Whether the properties contain the setting. */
  isSet(name: BrokerSettingName): boolean {
    return this.properties.has(name);
  }

  hasRole(role: Role): boolean {
    return this.roles.includes(role);
  }

  /**
   * Applies the dynamic settings, which AlterConfigs changes: those of this broker take precedence
   * over those of all brokers, and both over the properties. An invalid value is ignored, and so is
   * one in `rejectedDynamic`. Returns false if they are the same objects as in the last call.
   */
  applyDynamic(ofBroker: Properties, ofCluster: Properties): boolean {
    const [lastOfBroker, lastOfCluster] = this.#rawDynamic;
    if (lastOfBroker === ofBroker && lastOfCluster === ofCluster) return false;
    this.#rawDynamic = [ofBroker, ofCluster];
    const rejected = new Map<string, string>();
    this.#dynamic = this.#rawDynamic.map((given) => this.limits.accept(given, rejected));
    this.#rejected = rejected;
    for (const definition of UPDATABLE) {
      const text = this.#dynamicText(definition.name);
      const isValid = text !== undefined && !isSettingProblem(parseSetting(definition, text));
      const value = isValid ? readSetting(definition, text) : this.#staticValue(definition);
      this.#values.set(definition.name, value);
    }
    return true;
  }

  /** A copy that has these dynamic settings. */
  withDynamic(ofBroker: Properties, ofCluster: Properties): Settings {
    const next = new Settings(this.properties, this.#sources);
    next.applyDynamic(ofBroker, ofCluster);
    return next;
  }

  /** The names of the dynamic settings that `limits` does not allow, with the reasons. */
  get rejectedDynamic(): ReadonlyMap<string, string> {
    return this.#rejected;
  }

  /** Names in the properties that Kafka does not have either. */
  get unknownNames(): readonly string[] {
    return [...this.properties.keys()].filter((name) => !isKnownSetting(name));
  }

  /** Names in the properties that Kafka has and ottla ignores. */
  get ignoredNames(): readonly string[] {
    return [...this.properties.keys()].filter(
      (name) =>
        isKnownSetting(name) &&
        !isProviderSetting(name) &&
        !this.#values.has(settingOfListener(name) ?? name),
    );
  }

  #dynamicText(name: string): string | undefined {
    const [ofBroker, ofCluster] = this.#dynamic;
    return ofBroker?.get(name) ?? ofCluster?.get(name);
  }

  #staticValue(definition: SettingDefinition): SettingValue {
    return readSetting(definition, this.staticString(definition.name));
  }

  #checkProperty(definition: SettingDefinition): void {
    const { name, isRequired } = definition;
    const text = this.properties.get(name);
    if (text !== undefined) checkText(definition, text);
    else if (isRequired === true) {
      throw new OperatorError(`${name} is not set: add it to the properties file or use --set.`);
    }
  }
}

/** One setting, for code that runs before a node has all its properties. Throws OperatorError. */
export function staticSetting<N extends BrokerSettingName>(properties: Properties, name: N) {
  const definition = BROKER_SETTINGS.get(name) as SettingDefinition;
  const text = properties.get(name);
  if (text !== undefined) checkText(definition, text);
  return readSetting(definition, text ?? definition.default) as BrokerSettingValue<N>;
}

function checkText(definition: SettingDefinition, text: string): void {
  const value = parseSetting(definition, text);
  if (!isSettingProblem(value)) return;
  const { default: defaultText } = definition;
  const hint = defaultText === null ? '' : ` The default is ${defaultText}.`;
  throw new OperatorError(`${value.message}.${hint}`);
}

/** `broker.id` is the old name of `node.id`. */
export function withNodeId(properties: Properties): Properties {
  const nodeId = properties.get('node.id');
  const brokerId = properties.get('broker.id');
  if (brokerId === undefined) return properties;
  if (nodeId === undefined) return new Map([...properties, ['node.id', brokerId]]);
  if (nodeId.trim() === brokerId.trim()) return properties;
  throw new OperatorError(
    `node.id is ${nodeId}, but broker.id, its old name, is ${brokerId}: remove broker.id.`,
  );
}

/** Whether Kafka has a broker setting with this name. */
export function isKnownSetting(name: string): boolean {
  return (
    BROKER_SETTINGS.has(settingOfListener(name) ?? name) ||
    PREFIXES.some((prefix) => name.startsWith(prefix))
  );
}
