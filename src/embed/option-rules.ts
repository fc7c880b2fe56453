/** What the options that `startBroker` and `startCluster` share must look like. */
import { BOOLEAN, integer, isObject, NAME, oneOf, rule } from '../testing/helpers/arguments';

export const SHARED_OPTIONS = {
  topics: rule("an array like ['orders:6']", Array.isArray),
  dataFolder: rule('a path', (value) => NAME(value) === undefined),
  settings: rule("an object like { 'num.partitions': 3 }", isObject),
  users: rule(
    "names like ['alice'], or passwords by name",
    (value) =>
      (Array.isArray(value) || isObject(value)) &&
      Object.values(value).every((text) => typeof text === 'string'),
  ),
  tls: BOOLEAN,
  control: BOOLEAN,
  strict: BOOLEAN,
  seed: integer(0),
  logLevel: oneOf(['debug', 'info', 'warn', 'error', 'silent']),
  onLog: rule('a function', (value) => typeof value === 'function'),
};
