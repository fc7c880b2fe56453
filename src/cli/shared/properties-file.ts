/** Reads and writes `server.properties` files. */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { errorMessage } from '../../base/system-error';
import type { Properties } from '../../settings/settings';
import { decodeTextFile } from '../../settings/text-file';
import { ExitError, USAGE } from './output';

const PATH_SETTING = /\.(dirs?|location|paths)$/;

export function readProperties(file: string): Properties {
  let text: string;
  try {
    text = decodeTextFile(readFileSync(file));
  } catch (error) {
    throw new ExitError(USAGE, `ottla: cannot read the properties file: ${errorMessage(error)}`);
  }
  const { Pair, parseLines } = require('dot-properties') as typeof import('dot-properties');
  const properties = new Map<string, string>();
  for (const line of parseLines(text, true)) {
    if (!(line instanceof Pair)) continue;
    if (PATH_SETTING.test(line.key) && hasSingleBackslash(text.slice(...line.range.slice(2)))) {
      throw new ExitError(
        USAGE,
        `ottla: ${line.key} in ${file} has a single backslash, which is an escape in a ` +
          'properties file. Write the path as C:/kafka/data or C:\\\\kafka\\\\data.',
      );
    }
    properties.set(line.key, line.value);
  }
  return properties;
}

/**
 * The images of Kafka copy variables into a properties file, so people write `\n` in certificates,
 * and end the lines of a JAAS configuration with a backslash. Paths stay as they are, for Windows.
 */
export function unescapeValue(setting: string, value: string): string {
  if (!value.includes('\\') || PATH_SETTING.test(setting)) return value;
  const { parse } = require('dot-properties') as typeof import('dot-properties');
  // A line break without a backslash is part of the value.
  const written = value.replace(/\\[\s\S]|\n/g, (found) => (found === '\n' ? '\\n' : found));
  return String(parse(`value=${written}`).value);
}

/** Java reads `C:\kafka\data` as `C:kafkadata`, and the data would silently go there. */
const hasSingleBackslash = (written: string): boolean =>
  /\\[\p{L}\p{N}._]/u.test(written.replace(/\\(\\|u[0-9a-fA-F]{4})/g, '/'));

/** Settings can contain passwords, so the file is private. */
export function writeProperties(file: string, properties: Properties): void {
  const { stringify } = require('dot-properties') as typeof import('dot-properties');
  writePrivate(file, `${stringify(Object.fromEntries(properties), { lineWidth: null })}\n`);
}

/** Only the user who runs ottla can read the file, even if others could read the one before. */
export function writePrivate(file: string, text: string): void {
  const temporary = `${file}.tmp`;
  rmSync(temporary, { force: true });
  writeFileSync(temporary, text, { mode: 0o600, flag: 'wx' });
  renameSync(temporary, file);
}
