/** The compatibility levels and the modes of Confluent's registry. */

export { COMPATIBILITY_LEVELS as LEVELS } from '../../base/compatibility-levels';

export const MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'];
