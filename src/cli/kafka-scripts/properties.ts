/** Reads the Java properties with which users configure clients and formats in Kafka's scripts. */
import type { Properties } from '../../settings/settings';
import { readProperties } from '../shared/properties-file';
import { type Arguments, parseSignedInteger } from './arguments';

/** Reads the properties file that an option names. Without the option, the result is empty. */
export function readPropertiesOption(args: Arguments, option: string): Properties {
  const file = args.get(option);
  return file === undefined ? new Map() : readProperties(file);
}

/** Returns a boolean property, if it is set. As in Java, every value except `true` is false. */
export function getBooleanProperty(properties: Properties, name: string): boolean | undefined {
  const value = properties.get(name);
  return value === undefined ? undefined : value.trim().toLowerCase() === 'true';
}

/** Returns an integer property, if it is set. Throws a UsageError for any other value. */
export function getIntegerProperty(properties: Properties, name: string): number | undefined {
  const value = properties.get(name);
  return value === undefined ? undefined : parseSignedInteger(name, value.trim());
}
