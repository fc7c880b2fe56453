/** Reads and writes `server.properties` files. */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { errorMessage } from '../base/system-error';
import type { Properties } from '../settings/settings';
import { ExitError, USAGE } from './output';

export function readProperties(file: string): Properties {
  let text: string;
  try {
    text = textOf(readFileSync(file));
  } catch (error) {
    throw new ExitError(USAGE, `ottla: cannot read the properties file: ${errorMessage(error)}`);
  }
  const { parse } = require('dot-properties') as typeof import('dot-properties');
  return new Map(
    Object.entries(parse(text)).map(([name, value]) => [name, String(value)] as const),
  );
}

/** Editors on Windows start a file with a byte order mark, and PowerShell's `>` writes UTF-16. */
function textOf(bytes: Buffer): string {
  const isUtf16 = bytes[0] === 0xff && bytes[1] === 0xfe;
  return bytes.toString(isUtf16 ? 'utf16le' : 'utf8').replace(/^\ufeff/, '');
}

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
