/** The part of `kafka-configs` for users, clients and IP addresses: quotas and SCRAM passwords. */
import { inHashMapOrder, javaHash } from '../../base/java-hash-map';
import { quotaEntityHash } from '../../metadata/image/access';
import {
  alterQuotas,
  listQuotas,
  type Quota,
  type QuotaEntityType,
} from '../../tools/admin/quotas';
import {
  deletePassword,
  isMechanism,
  listUsers,
  type Mechanism,
  type NewPassword,
  setPassword,
} from '../../tools/admin/users';
import { queuePasswords } from '../container/zookeeper/pending-passwords';
import { UsageError } from './arguments';
import { ToolError } from './java-errors';
import { inHashOrder } from './java-order';
import type { ToolContext } from './tool';

export interface Entity {
  /** The value of `--entity-type`. */
  readonly type: string;
  /** Empty for the default. Undefined for all. */
  readonly name: string | undefined;
}

export const CLIENT_TYPES: Readonly<Record<string, QuotaEntityType>> = {
  users: 'user',
  clients: 'client-id',
  ips: 'ip',
};

const quotaEntityOf = (entities: readonly Entity[]): Quota['entity'] =>
  Object.fromEntries(
    entities.map(({ type, name }) => [CLIENT_TYPES[type], name === '' ? null : name]),
  );

/** Whether the entities are one user or all users. Only these have passwords. */
const hasPasswords = (entities: readonly Entity[]): boolean =>
  entities.every(({ type, name }) => type === 'users' && name !== '');

export async function describeClients(
  entities: readonly Entity[],
  { connect, print }: ToolContext,
): Promise<void> {
  const client = await connect();
  const quotas = await client.retry(() => listQuotas(client, quotaEntityOf(entities)));
  const hashOf = ({ entity }: Quota) =>
    quotaEntityHash(Object.entries(entity).map(([type, name]) => ({ type, name })));
  await print(...inHashMapOrder(quotas, hashOf).map(quotaLine));
  if (!hasPasswords(entities)) return;
  const users = await client.retry(() => listUsers(client, entities[0]?.name));
  for (const { user, credentials } of users) {
    const all = credentials.map((one) => `${one.mechanism}=iterations=${one.iterations}`);
    await print(`SCRAM credential configs for user-principal '${user}' are ${all.join(', ')}`);
  }
}

function quotaLine({ entity, values }: Quota): string {
  const parts = Object.values(CLIENT_TYPES)
    .filter((type) => type in entity)
    .map((type) => {
      const kind = type === 'user' ? 'user-principal' : type;
      return entity[type] ? `${kind} '${entity[type]}'` : `the default ${kind}`;
    });
  const pairs = inHashMapOrder(Object.entries(values), ([key]) => javaHash(key)).map(
    ([key, value]) => `${key}=${javaDouble(value)}`,
  );
  return `Quota configs for ${parts.join(', ')} are ${pairs.join(', ')}`;
}

/** Java writes 1024 as `1024.0`, and ten million as `1.0E7`. */
function javaDouble(value: number): string {
  const isPlain = value >= 1e-3 && value < 1e7;
  const [digits = '', exponent] = (isPlain ? String(value) : value.toExponential()).split(/e\+?/);
  return `${digits}${digits.includes('.') ? '' : '.0'}${isPlain ? '' : `E${exponent}`}`;
}

/** The value null deletes a quota or a password. The broker checks the names of quotas. */
export async function alterClients(
  entities: readonly Entity[],
  changes: ReadonlyMap<string, string | null>,
  { connect, env, zookeeper }: ToolContext,
): Promise<void> {
  const mechanisms = [...changes.keys()].filter(isMechanism);
  if (mechanisms.length === 0) return changeQuotas(quotaEntityOf(entities), changes, connect);
  if (!hasPasswords(entities)) throw new UsageError('only a user with a name can have a password');
  if (mechanisms.length < changes.size) {
    throw new UsageError('change SCRAM passwords and quotas with separate commands');
  }
  const user = entities[0]?.name ?? '';
  const steps = mechanisms.map((one) => [one, passwordOf(one, changes.get(one) ?? null)] as const);
  const added = steps.flatMap(([, password]) => (password ? [{ ...password, user }] : []));
  const onlyAdds = added.length === steps.length;
  if (zookeeper && onlyAdds && (await queuePasswords(zookeeper, added, env))) return;
  const client = await connect();
  for (const [mechanism, password] of steps) {
    await client.retry(() =>
      password ? setPassword(client, user, password) : deletePassword(client, user, mechanism),
    );
  }
}

function passwordOf(mechanism: Mechanism, value: string | null): NewPassword | undefined {
  if (value === null) return undefined;
  const [, rounds = '-1', password] = /^(?:iterations=(-?\d+),)?password=(.*)$/.exec(value) ?? [];
  if (password === undefined) {
    throw new UsageError(`${mechanism} needs [password=…] or [iterations=…,password=…]`);
  }
  return { mechanism, password, iterations: rounds === '-1' ? undefined : Number(rounds) };
}

async function changeQuotas(
  entity: Quota['entity'],
  changes: ReadonlyMap<string, string | null>,
  connect: ToolContext['connect'],
): Promise<void> {
  const numbers = new Map(
    inHashOrder([...changes], ([key]) => javaHash(key)).map(([key, value]) => {
      if (value === null) return [key, null];
      if (value !== '' && Number.isFinite(Number(value))) return [key, Number(value)];
      throw new UsageError(`${key} is not a quota, or its value is not a number`);
    }),
  );
  const client = await connect();
  const [before] = await client.retry(() => listQuotas(client, entity));
  const unset = [...numbers].filter(([key, value]) => value === null && !before?.values[key]);
  if (unset.length > 0) throw new ToolError(`Invalid config(s): ${unset.map(([key]) => key)}`);
  await client.retry(() => alterQuotas(client, entity, numbers));
}
