/**
 * The settings of one listener, or of one SASL mechanism of a listener. As in Kafka,
 * `listener.name.clients.ssl.client.auth` overrides `ssl.client.auth` for the listener CLIENTS.
 */
import {
  BROKER_SETTINGS,
  type BrokerSettingName,
  type BrokerSettingValue,
} from './broker-settings';
import { isSettingProblem, parseSetting, readSetting, type SettingDefinition } from './definition';
import type { Leniency } from './differences';

const LISTENER_SETTING = /^listener\.name\.[^.]+\.(.+)$/;

/** Kafka writes the names of listeners and mechanisms in lower case in the names of settings. */
export const listenerPrefix = (listener: string): string =>
  `listener.name.${listener.toLowerCase()}.`;

/**
 * The setting that a name with the prefix of a listener overrides, for example
 * `sasl.jaas.config` for `listener.name.clients.plain.sasl.jaas.config`. It may not exist.
 * Undefined if the name has no such prefix.
 */
export function settingOfListener(name: string): string | undefined {
  const setting = LISTENER_SETTING.exec(name)?.[1];
  if (setting === undefined || BROKER_SETTINGS.has(setting)) return setting;
  const ofMechanism = setting.slice(setting.indexOf('.') + 1);
  return BROKER_SETTINGS.has(ofMechanism) ? ofMechanism : setting;
}

interface AllSettings {
  get<N extends BrokerSettingName>(name: N): BrokerSettingValue<N>;
  currentString(name: string): string | undefined;
  isLenient(difference: Leniency): boolean;
}

export class ScopedSettings {
  constructor(
    private readonly all: AllSettings,
    /** The first prefix takes precedence. */
    private readonly prefixes: readonly string[],
  ) {}

  /** The current value. */
  get<N extends BrokerSettingName>(name: N): BrokerSettingValue<N> {
    const definition = BROKER_SETTINGS.get(name) as SettingDefinition;
    for (const prefix of this.prefixes) {
      const text = this.all.currentString(prefix + name);
      if (text === undefined || isSettingProblem(parseSetting(definition, text))) continue;
      return readSetting(definition, text) as BrokerSettingValue<N>;
    }
    return this.all.get(name);
  }

  isLenient(difference: Leniency): boolean {
    return this.all.isLenient(difference);
  }

  /** Whether the setting has a value for this listener alone. */
  isOverridden(name: BrokerSettingName): boolean {
    return this.prefixes.some((prefix) => this.all.currentString(prefix + name) !== undefined);
  }

  /** Also reads settings with the mechanism's prefix: `listener.name.<name>.plain.<setting>`. */
  ofMechanism(mechanism: string): ScopedSettings {
    const own = this.prefixes.map((prefix) => `${prefix}${mechanism.toLowerCase()}.`);
    return new ScopedSettings(this.all, [...own, ...this.prefixes]);
  }
}
