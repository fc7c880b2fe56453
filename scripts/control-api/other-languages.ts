/** Finds a member of the broker object in the reports of the APIs for Python and Java. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { invariant } from '../../src/base/invariant';
import { LANGUAGES } from '../../src/base/language';

/** Matches the name of a parameter with a type, or the `*` before the keyword arguments. */
const PYTHON_PARAMETER = /\**\w+(?=:)|\*(?=,)/g;

/** Returns, for example, `groups(*, timeout)`. The list is empty if Python lacks the member. */
export function findInPython(nodeName: string): string[] {
  const name = LANGUAGES.get('python')?.formatName(nodeName);
  invariant(name !== undefined, 'Python is one of the languages');
  const broker = readReport('python', /^class Broker:.*?\n\n/ms);
  const attribute = RegExp(`^ {4}(@property\\s+def )?${name}\\b`, 'm');
  if (attribute.test(broker)) return [name];

  const [method] = RegExp(`def ${name}\\(.*?\\) ->`, 's').exec(broker) ?? [];
  if (method === undefined) return [];
  const parameters = method.match(PYTHON_PARAMETER) ?? [];
  return [`${name}(${parameters.join(', ')})`];
}

/** Returns the overloads, such as `kill(int node)`. The list is empty if Java lacks the member. */
export function findInJava(nodeName: string): string[] {
  // The class is AutoCloseable, which dictates this name.
  const name = nodeName === 'stop' ? 'close' : nodeName;
  const broker = readReport('java', /^public final class Ottla .*?^}/ms);
  const overloads = broker.match(RegExp(`(?<=^ {4}public .* )${name}\\(.*\\)`, 'gm'));
  if (overloads !== null) return overloads;

  const info = readReport('java', /record Info\(.*/);
  return RegExp(` ${name}[,)]`).test(info) ? [`info().${name}()`] : [];
}

function readReport(language: string, declaration: RegExp): string {
  const report = readFileSync(join(__dirname, `../../api/${language}.txt`), 'utf8');
  const [text] = declaration.exec(report) ?? [];
  invariant(text !== undefined, `the report for ${language} matches ${declaration}`);
  return text;
}
