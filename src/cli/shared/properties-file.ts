/** Reads and writes Java's properties files, such as `server.properties`. */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { errorMessage } from '../../base/system-error';
import type { Properties } from '../../settings/settings';
import { decodeTextFile } from '../../settings/text-file';
import { ExitError, USAGE } from './output';

/** Matches the names of settings whose values are paths, such as `log.dirs`. */
const PATH_SETTING = /\.(dirs?|location|paths)$/;
const ESCAPE_OR_LINE_BREAK = /\\[\s\S]|\n/g;
/** These escapes make sense in a path: a doubled backslash, and a Unicode character. */
const INTENDED_ESCAPE = /\\(\\|u[0-9a-fA-F]{4})/g;
const BACKSLASH_BEFORE_NAME = /\\[\p{L}\p{N}._]/u;

/** A start without a properties file does not pay for loading this package. */
const loadDotProperties = (): typeof import('dot-properties') => require('dot-properties');

/** Reads a properties file. Throws ExitError if it is unreadable or has an unescaped path. */
export function readProperties(file: string): Properties {
  let text: string;
  try {
    text = decodeTextFile(readFileSync(file));
  } catch (error) {
    throw new ExitError(USAGE, `ottla: cannot read the properties file: ${errorMessage(error)}`);
  }

  const { Pair, parseLines } = loadDotProperties();
  const properties = new Map<string, string>();
  for (const line of parseLines(text, /* ast */ true)) {
    if (!(line instanceof Pair)) continue;
    // The range has the start and the end of the key, and then those of the value.
    const rawValue = text.slice(...line.range.slice(2));
    if (PATH_SETTING.test(line.key) && hasSingleBackslash(rawValue)) {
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
 * Resolves the escapes in a setting that comes from an environment variable. The images of Kafka
 * copy variables into a properties file, so people write `\n` in certificates, and end the lines of
 * a JAAS configuration with a backslash. Paths stay as they are, for Windows.
 */
export function unescapeValue(setting: string, value: string): string {
  if (!value.includes('\\') || PATH_SETTING.test(setting)) return value;

  // A line break without a backslash is part of the value.
  const rawValue = value.replace(ESCAPE_OR_LINE_BREAK, (match) => (match === '\n' ? '\\n' : match));
  return String(loadDotProperties().parse(`value=${rawValue}`).value);
}

/** Java reads `C:\kafka\data` as `C:kafkadata`, and the data would silently go there. */
const hasSingleBackslash = (rawValue: string): boolean =>
  BACKSLASH_BEFORE_NAME.test(rawValue.replace(INTENDED_ESCAPE, '/'));

/** Writes a properties file. It is private, because settings can contain passwords. */
export function writeProperties(file: string, properties: Properties): void {
  // Without `lineWidth: null`, the package would fold long lines.
  const text = loadDotProperties().stringify(Object.fromEntries(properties), { lineWidth: null });
  writePrivateFile(file, `${text}\n`);
}

/** Writes a file that only the current user can read. */
export const writePrivateFile = (file: string, text: string) => replaceFile(file, text, 0o600);

/** Replaces a file and its permissions. If the write fails, the old file stays as it is. */
export function replaceFile(file: string, text: string, mode?: number): void {
  const temporaryFile = `${file}.tmp`;
  rmSync(temporaryFile, { force: true });
  try {
    writeFileSync(temporaryFile, text, { mode, flag: 'wx' });
    renameSync(temporaryFile, file);
  } catch (error) {
    rmSync(temporaryFile, { force: true });
    throw error;
  }
}
