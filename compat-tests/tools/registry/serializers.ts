/**
 * Real serializers and ottla's helpers write records in all three formats, with references, and
 * each of them reads those of all others. The registry asks for HTTP Basic.
 */
import { deepStrictEqual } from 'node:assert';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startBroker } from '../../../src';
import type { Finished } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { followGuide } from './guide';
import {
  compileProtobuf,
  missingGo,
  missingNodePackages,
  missingPython,
  runGo,
  runNode,
  runPython,
  SCHEMA_DIR,
} from './serializers/install';

/**
 * `lookup` is `auto.register.schemas=false`, and `latest` is `use.latest.version=true`. `header`
 * puts the GUID into a header, and `nested` writes a message of Protobuf that is not the first.
 */
type Mode = 'register' | 'lookup' | 'latest' | 'header' | 'nested';
type Step = ReturnType<typeof stepsOf>[number];

interface Client {
  readonly name: string;
  readonly modes: readonly Mode[];
  /** The program prints the values of `reads` by their keys, as JSON. */
  run(job: string, dir: string): Promise<Finished>;
  canRead(step: Step): boolean;
}

const FORMATS = ['AVRO', 'PROTOBUF', 'JSON'] as const;
const LOGIN = { username: 'shop', password: 'a secret: ä' };

const text = (file: string): string => readFileSync(join(SCHEMA_DIR, file), 'utf8');
const filesOf = (reference: string, customer: string, order: string) => ({
  reference,
  customer: text(customer),
  order: text(order),
});
const SCHEMAS = {
  AVRO: filesOf('shop.Customer', 'customer.avsc', 'order.avsc'),
  PROTOBUF: filesOf('shop/customer.proto', 'shop/customer.proto', 'shop/order.proto'),
  JSON: filesOf('https://shop.example/customer.json', 'customer.json', 'order.json'),
};

/** The client for kafkajs leaves out the indexes of the message. Only ottla forgives that. */
const hasIndexes = ({ writer, format }: Step) => !(writer === 'kafkajs' && format === 'PROTOBUF');

const ALL_MODES: readonly Mode[] = ['register', 'lookup', 'latest', 'header', 'nested'];
const WITHOUT_GO: readonly Client[] = [
  { name: 'python', modes: ALL_MODES, run: runPython, canRead: hasIndexes },
  { name: 'confluent', modes: ALL_MODES, run: runNode('confluent'), canRead: hasIndexes },
  {
    name: 'kafkajs',
    modes: ['register', 'latest'],
    run: runNode('kafkajs'),
    canRead: ({ mode }) => mode !== 'header' && mode !== 'nested',
  },
];
const GO: Client = {
  name: 'franz-go',
  modes: ['register', 'lookup', 'latest', 'nested'],
  run: runGo,
  canRead: hasIndexes,
};

function stepsOf(writer: string, modes: readonly Mode[]) {
  return modes.flatMap((mode) =>
    FORMATS.filter((format) => mode !== 'nested' || format === 'PROTOBUF').map((format, id) => {
      const key = `${writer} ${format} ${mode}`;
      const customer = { name: 'Zoë', tags: ['new', '🛒'] };
      const value = { writer: key, id: id + 1, customer, counts: { tea: -2 }, note: 'by noon' };
      return { writer, topic: format.toLowerCase(), key, format, mode, value };
    }),
  );
}

const valuesOf = (steps: readonly Step[]) =>
  Object.fromEntries(steps.map(({ key, value }) => [key, value]));

async function exchange(clients: readonly Client[], normalizes: boolean): Promise<void> {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-serializers-'));
  const topics = FORMATS.map((format) => format.toLowerCase());
  const users = { [LOGIN.username]: LOGIN.password };
  const broker = await startBroker({ registry: true, users, topics });
  try {
    const { bootstrapServers, registryUrl } = broker;
    const descriptorFile = await compileProtobuf(dir);
    const shared = { broker: bootstrapServers, registryUrl, descriptorFile, schemas: SCHEMAS };
    const run = async (client: Client, writes: readonly Step[], reads: readonly Step[]) => {
      const job = JSON.stringify({ ...shared, ...LOGIN, normalizes, writes, reads });
      return JSON.parse((await client.run(job, dir)).stdout);
    };
    const written: Step[] = [];
    for (const client of clients) {
      const steps = stepsOf(client.name, client.modes);
      await run(client, steps, []);
      // The latest version is now the one that this client has registered.
      const own = stepsOf(`ottla after ${client.name}`, ['latest', 'nested']);
      for (const { topic, key, value, mode } of own) {
        const schema = mode === 'nested' ? { message: 'shop.Refund.Line' } : true;
        await broker.produce(topic, [{ key, value }], { schema });
      }
      written.push(...steps, ...own);
    }
    const messages = await Promise.all(topics.map((name) => broker.messages(name, { as: 'json' })));
    const decoded = Object.fromEntries(messages.flat().map(({ key, value }) => [key, value]));
    deepStrictEqual(decoded, valuesOf(written));
    for (const client of clients) {
      const reads = written.filter(client.canRead);
      const { name } = client;
      deepStrictEqual({ [name]: await run(client, [], reads) }, { [name]: valuesOf(reads) });
    }
  } finally {
    await broker.stop();
    rmSync(dir, { recursive: true });
  }
}

const missing = async () => (await missingPython()) ?? missingNodePackages();

export const suites: readonly OwnBrokersSuite[] = [
  {
    name: 'registry-serializers',
    broker: 'own',
    missing,
    cases: [
      {
        name: "ottla and the serializers for Python and Node.js read each other's records",
        run: () => exchange(WITHOUT_GO, false),
      },
      { name: "the guide's commands and serializers write Avro records", run: followGuide },
    ],
  },
  {
    name: 'registry-serializers-go',
    broker: 'own',
    missing: async () => (await missing()) ?? missingGo(),
    cases: [
      {
        name: "franz-go and all others read each other's records, with normalized descriptors",
        // Go's compiler refuses the entries of maps that the text of a descriptor has otherwise.
        run: () => exchange([GO, ...[...WITHOUT_GO].reverse()], true),
      },
    ],
  },
];
