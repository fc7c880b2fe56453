/** `ottla users`: the users that log in with SCRAM. */
import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { text as readText } from 'node:stream/consumers';
import { NotFoundError, sortedBy } from '../../tools/admin/cluster-client';
import {
  deletePassword,
  isMechanism,
  listUsers,
  MECHANISMS,
  type Mechanism,
  setPassword,
} from '../../tools/admin/users';
import { ExitError, printError, USAGE } from '../shared/output';
import { parseOptionalInteger } from '../shared/values';
import { type AdminCommand, type AdminContext, string, table } from './command';

const MECHANISM = string(`only ${MECHANISMS.join(' or ')} (both)`);

const list: AdminCommand<object> = {
  usage: 'list',
  describe: 'list the users',
  async run(_args, { client, print }) {
    const users = sortedBy(await client.retry(() => listUsers(client)), ({ user }) => user);
    const rows = users.flatMap(({ user, credentials }) =>
      credentials.map((one) => ({ user, ...one })),
    );
    await print(users, table(rows, ['user', 'mechanism', 'iterations']));
  },
};

interface SetArgs {
  user: string;
  password?: string;
  passwordFile?: string;
  mechanism?: string;
  iterations?: string;
}

const set: AdminCommand<SetArgs> = {
  usage: 'set <user>',
  describe: 'create a user or change a password; reads it from standard input by default',
  options: {
    'password-file': string('file with the password'),
    password: {
      ...string('the password; other users of this machine can see it'),
      conflicts: 'password-file',
    },
    mechanism: MECHANISM,
    iterations: string('hash iterations, from 4096 to 16384 (4096)'),
  },
  async run(args, { client, input, print }) {
    const { user } = args;
    const mechanisms = mechanismsOf(args.mechanism);
    const iterations = parseOptionalInteger('--iterations', args.iterations);
    const password = args.password ?? (await readPassword(args, input));
    if (password === '') throw new ExitError(USAGE, 'ottla: the password is empty.');
    for (const mechanism of mechanisms) {
      await client.retry(() => setPassword(client, user, { mechanism, password, iterations }));
    }
    await print(
      { user, mechanisms },
      `Set the password of ${user} for ${joinMechanisms(mechanisms)}.`,
    );
  },
};

const remove: AdminCommand<{ users: string[]; mechanism?: string }> = {
  usage: 'delete <users..>',
  describe: 'delete users; their ACLs and quotas stay',
  options: { mechanism: MECHANISM },
  async run({ users, mechanism: only }, { client, print }) {
    const chosen = mechanismsOf(only);
    for (const user of users) {
      const [found] = await client.retry(() => listUsers(client, user));
      const mechanisms = chosen.filter((name) =>
        found?.credentials.some(({ mechanism }) => mechanism === name),
      );
      if (mechanisms.length === 0)
        throw new NotFoundError(`${user} has no ${only ?? 'SCRAM'} password`);
      for (const one of mechanisms) await client.retry(() => deletePassword(client, user, one));
      const sentence = `Deleted the password of ${user} for ${joinMechanisms(mechanisms)}.`;
      await print({ user, mechanisms }, sentence);
    }
  },
};

export const USERS = { list, set, delete: remove };

const joinMechanisms = (mechanisms: readonly Mechanism[]): string => mechanisms.join(' and ');

function mechanismsOf(given: string | undefined): readonly Mechanism[] {
  const name = given?.toUpperCase();
  if (name === undefined) return MECHANISMS;
  if (isMechanism(name)) return [name];
  throw new ExitError(USAGE, `ottla: --mechanism needs ${MECHANISMS.join(' or ')}.`);
}

async function readPassword(
  { user, passwordFile = '-' }: SetArgs,
  input: AdminContext['input'],
): Promise<string> {
  if (passwordFile === '-' && process.stdin.isTTY) return askForPassword(user);
  const source = passwordFile === '-' ? input() : createReadStream(passwordFile);
  return (await readText(source)).replace(/\r?\n$/, '');
}

/** Without an output, readline does not show what the user types. */
async function askForPassword(user: string): Promise<string> {
  const lines = createInterface({ input: process.stdin, terminal: true });
  printError(`Type the password of ${user}, and press Enter.`);
  const { value = '' } = await lines[Symbol.asyncIterator]().next();
  lines.close();
  return value;
}
