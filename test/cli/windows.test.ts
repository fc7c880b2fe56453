/** The parts of the command that exist for Windows. `npm run compat -- windows` runs them there. */
import { writeFileSync } from 'node:fs';
import { readProperties, writeProperties } from '../../src/cli/shared/properties-file';
import { isSafeForBatchFile, spawnOnWindows } from '../../src/cli/windows-command';
import { Sandbox } from './command';

describe('a properties file', () => {
  let place: Sandbox;
  beforeEach(() => {
    place = new Sandbox();
  });
  afterEach(() => place.end());

  test.each([
    ['CRLF', '', 'utf8'],
    ['a byte order mark', '\ufeff', 'utf8'],
    ['UTF-16', '\ufeff', 'utf16le'],
  ] as const)('can have %s', (_what, mark, encoding) => {
    const text = `${mark}node.id=1\r\n# note\r\nlog.dirs=C:\\\\a,\\\r\n  D:/b\r\n`;
    writeFileSync(place.path('file'), text, encoding);
    expect(Object.fromEntries(readProperties(place.path('file')))).toEqual({
      'node.id': '1',
      'log.dirs': 'C:\\a,D:/b',
    });
  });

  test.each([
    'log.dirs=C:\\kafka\\data',
    'log.dirs=C:/a,D:\\temp',
    'log.dir=.\\data',
    'metadata.log.dir=C:\\users\\me',
    'log.dirs=\\\\server\\share',
    'listener.name.ssl.ssl.keystore.location=C:\\Übung',
    'ottla.dynamic.allowed.paths=C:\\2024',
  ])('is refused if a path would lose its backslashes: %s', (line) => {
    place.write('file', `node.id=1\n${line}\n`);
    expect(() => readProperties(place.path('file'))).toThrow(
      `${line.split('=')[0]} in ${place.path('file')} has a single backslash`,
    );
  });

  test('can have the escapes that Java writes, and any escape outside of paths', () => {
    place.write('file', 'log.dirs=C\\:\\\\Zo\\u00EB\\ a\nssl.keystore.key=a\\nb\n');
    expect([...readProperties(place.path('file')).values()]).toEqual(['C:\\Zoë a', 'a\nb']);
  });

  test('keeps the paths of Windows that ottla writes into it', () => {
    const properties = new Map([
      ['log.dirs', 'C:\\users\\Zoë\\new directory\\,\\\\server\\temp\\'],
    ]);
    writeProperties(place.path('file'), properties);
    expect(readProperties(place.path('file'))).toEqual(properties);
  });
});

test.each([
  [['a & b', 'x|y', '<z>', '^', 'C:\\a b\\'], true],
  [['{"a":1}', 'a & b'], true],
  [['a"&calc'], false],
  [['"', 'a&calc'], false],
  [['{"a":"x|y"}'], false],
  [['one\ntwo'], false],
])('whether the arguments %j are safe for a batch file: %s', (args, isSafe) => {
  expect(isSafeForBatchFile(args)).toBe(isSafe);
});

test.each(['build.cmd', 'build.BAT', 'build.exe.cmd'])(
  '%s gets no unsafe argument',
  async (program) => {
    const sandbox = new Sandbox();
    try {
      writeFileSync(sandbox.path(program), '', { mode: 0o755 });
      const env = { Path: sandbox.path('.') };
      expect(() => spawnOnWindows(program, ['a"&calc'], { env })).toThrow('would misread');
    } finally {
      await sandbox.end();
    }
  },
);
