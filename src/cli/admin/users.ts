/** `ottla users`: lists, creates and deletes the users that log in with SCRAM (KIP-554). */
import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { text as readText } from 'node:stream/consumers';
import { NotFoundError, sortAlphabetically } from '../../tools/admin/cluster-client';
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
import { type AdminCommand, type AdminContext, defineOption, formatTable } from './command';

const MECHANISM_OPTION = defineOption(`only ${MECHANISMS.join(' or ')} (both)`);
/** As the value of `--password-file`, this means standard input. */
const STDIN = '-';
const FINAL_LINE_BREAK = /\r?\n$/;

const list: AdminCommand<unknown> = {
  usage: 'list',
  describe: 'list the users',
  async run(_args, { client, print }) {
    const users = sortAlphabetically(
      await client.retry(() => listUsers(client)),
      ({ user }) => user,
    );
    const rows = users.flatMap(({ user, credentials }) =>
      credentials.map((credential) => ({ user, ...credential })),
    );
    await print(users, formatTable(rows, ['user', 'mechanism', 'iterations']));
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
    'password-file': defineOption('file with the password'),
    password: {
      ...defineOption('the password; other users of this machine can see it'),
      conflicts: 'password-file',
    },
    mechanism: MECHANISM_OPTION,
    iterations: defineOption('hash iterations, from 4096 to 16384 (4096)'),
  },
  async run(args, { client, input, print }) {
    const { user } = args;
    const mechanisms = parseMechanisms(args.mechanism);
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
  options: { mechanism: MECHANISM_OPTION },
  async run(args, { client, print }) {
    const requestedMechanisms = parseMechanisms(args.mechanism);
    for (const user of args.users) {
      const [description] = await client.retry(() => listUsers(client, user));
      const mechanisms = requestedMechanisms.filter((name) =>
        description?.credentials.some(({ mechanism }) => mechanism === name),
      );
      if (mechanisms.length === 0) {
        throw new NotFoundError(`${user} has no ${args.mechanism ?? 'SCRAM'} password`);
      }

      for (const mechanism of mechanisms) {
        await client.retry(() => deletePassword(client, user, mechanism));
      }
      const sentence = `Deleted the password of ${user} for ${joinMechanisms(mechanisms)}.`;
      await print({ user, mechanisms }, sentence);
    }
  },
};

export const USERS = { list, set, delete: remove };

const joinMechanisms = (mechanisms: readonly Mechanism[]): string => mechanisms.join(' and ');

/** Parses `--mechanism`. Without that option, a command applies to all mechanisms. */
function parseMechanisms(text: string | undefined): readonly Mechanism[] {
  const name = text?.toUpperCase();
  if (name === undefined) return MECHANISMS;
  if (isMechanism(name)) return [name];
  throw new ExitError(USAGE, `ottla: --mechanism needs ${MECHANISMS.join(' or ')}.`);
}

async function readPassword(
  { user, passwordFile = STDIN }: SetArgs,
  input: AdminContext['input'],
): Promise<string> {
  if (passwordFile === STDIN && process.stdin.isTTY) return askForPassword(user);
  const source = passwordFile === STDIN ? input() : createReadStream(passwordFile);
  const content = await readText(source);
  return content.replace(FINAL_LINE_BREAK, '');
}

async function askForPassword(user: string): Promise<string> {
  // Without an output, readline does not show what the user types.
  const lines = createInterface({ input: process.stdin, terminal: true });
  printError(`Type the password of ${user}, and press Enter.`);
  try {
    // If the user ends the input instead, there is no line, and the password is empty.
    const { value = '' } = await lines[Symbol.asyncIterator]().next();
    return value;
  } finally {
    lines.close();
  }
}
