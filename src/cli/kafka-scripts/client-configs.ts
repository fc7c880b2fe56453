/**
 * The part of `kafka-configs` for users, client ids and IP addresses. Kafka presents their quotas
 * and SCRAM passwords as settings, although other requests read and change them. The output uses
 * `inHashMapOrder`, whose table fits its entries, while `sortLikeHashMap` starts with 16 buckets.
 */
import { invariant } from '../../base/invariant';
import { inHashMapOrder, javaHash } from '../../base/java-hash-map';
import { quotaEntityHash } from '../../metadata/image/access';
import {
  alterQuotas,
  listQuotas,
  type Quota,
  type QuotaEntity,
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
import {
  type ConfigChanges,
  DEFAULT_ENTITY,
  type Entities,
  hasQuotas,
  QUOTA_TYPES,
} from './configs-options';
import { ToolError } from './java-errors';
import { sortLikeHashMap } from './java-order';
import type { ToolContext } from './tool';

/** Matches `password=…` and `iterations=…,password=…`. */
const CREDENTIAL = /^(?:iterations=(?<iterations>-?\d+),)?password=(?<password>.*)$/;
/** This value of `iterations` selects the default number. */
const USE_DEFAULT_ITERATIONS = '-1';

/** Prints the quotas of the entities and, for users, the mechanisms of their passwords. */
export async function describeClients(
  entities: Entities,
  { connect, print }: ToolContext,
): Promise<void> {
  const client = await connect();
  const quotas = await client.retry(() => listQuotas(client, toQuotaEntity(entities)));
  await print(...inHashMapOrder(quotas, hashQuota).map(formatQuota));
  if (!canHavePasswords(entities)) return;

  const users = await client.retry(() => listUsers(client, entities[0].name));
  for (const { user, credentials } of users) {
    const configs = credentials.map(
      ({ mechanism, iterations }) => `${mechanism}=iterations=${iterations}`,
    );
    await print(`SCRAM credential configs for user-principal '${user}' are ${configs.join(', ')}`);
  }
}

/** Changes either the quotas or the passwords of the entities, all of which must have a name. */
export async function alterClients(
  entities: Entities,
  changes: ConfigChanges,
  context: ToolContext,
): Promise<void> {
  const hasPasswordChange = [...changes.keys()].some(isMechanism);
  if (!hasPasswordChange) return changeQuotas(toQuotaEntity(entities), changes, context);

  if (!canHavePasswords(entities)) {
    throw new UsageError('only a user with a name can have a password');
  }
  const user = entities[0].name;
  invariant(user !== undefined, 'The caller has rejected entities without a name.');
  return changePasswords(user, changes, context);
}

/** Only one user or all users qualify: not the default user, nor a user with a client id. */
function canHavePasswords(entities: Entities): boolean {
  return entities.every(({ type, name }) => type === 'users' && name !== DEFAULT_ENTITY);
}

/** In the admin client, the name null means the default, and undefined matches every name. */
function toQuotaEntity(entities: Entities): QuotaEntity {
  return Object.fromEntries(
    entities.map(({ type, name }) => {
      invariant(hasQuotas(type), 'The caller handles the entities that have settings.');
      return [QUOTA_TYPES[type], name === DEFAULT_ENTITY ? null : name];
    }),
  );
}

function hashQuota({ entity }: Quota): number {
  return quotaEntityHash(Object.entries(entity).map(([type, name]) => ({ type, name })));
}

function formatQuota({ entity, values }: Quota): string {
  const owners = Object.values(QUOTA_TYPES)
    .filter((type) => type in entity)
    .map((type) => formatQuotaOwner(type, entity[type]));
  const entries = inHashMapOrder(Object.entries(values), ([key]) => javaHash(key));
  const configs = entries.map(([key, value]) => `${key}=${formatJavaDouble(value)}`);
  return `Quota configs for ${owners.join(', ')} are ${configs.join(', ')}`;
}

function formatQuotaOwner(type: QuotaEntityType, name: string | null | undefined): string {
  const label = type === 'user' ? 'user-principal' : type;
  return name ? `${label} '${name}'` : `the default ${label}`;
}

/**
 * Imitates `Double.toString()` for quotas, which are positive. It writes 1024 as `1024.0` and ten
 * million as `1.0E7`.
 */
function formatJavaDouble(value: number): string {
  const addFraction = (digits: string): string => (digits.includes('.') ? digits : `${digits}.0`);
  const isInDecimalRange = value >= 1e-3 && value < 1e7;
  if (isInDecimalRange) return addFraction(String(value));

  const [mantissa = '', exponent] = value.toExponential().split(/e\+?/);
  return `${addFraction(mantissa)}E${exponent}`;
}

async function changePasswords(
  user: string,
  changes: ConfigChanges,
  { connect, env, zookeeperAddress }: ToolContext,
): Promise<void> {
  const passwords = parsePasswords(changes);

  // With ZooKeeper, users could be added before any broker ran. So new passwords may have to wait
  // for the broker that this container starts later.
  const additions = [...passwords.values()].filter((password) => password !== null);
  const hasDeletion = additions.length < passwords.size;
  if (zookeeperAddress && !hasDeletion) {
    const pendingPasswords = additions.map((password) => ({ ...password, user }));
    const isQueued = await queuePasswords(zookeeperAddress, pendingPasswords, env);
    if (isQueued) return;
  }

  const client = await connect();
  for (const [mechanism, password] of passwords) {
    if (password === null) await client.retry(() => deletePassword(client, user, mechanism));
    else await client.retry(() => setPassword(client, user, password));
  }
}

/** In the result, null deletes the password of a mechanism. */
function parsePasswords(changes: ConfigChanges): Map<Mechanism, NewPassword | null> {
  const mechanisms = [...changes.keys()];
  if (!mechanisms.every(isMechanism)) {
    throw new UsageError('change SCRAM passwords and quotas with separate commands');
  }

  const passwords = new Map<Mechanism, NewPassword | null>();
  for (const mechanism of mechanisms) {
    const text = changes.get(mechanism) ?? null;
    passwords.set(mechanism, text === null ? null : parsePassword(mechanism, text));
  }
  return passwords;
}

function parsePassword(mechanism: Mechanism, text: string): NewPassword {
  const { iterations = USE_DEFAULT_ITERATIONS, password } = CREDENTIAL.exec(text)?.groups ?? {};
  if (password === undefined) {
    throw new UsageError(`${mechanism} needs [password=…] or [iterations=…,password=…]`);
  }
  if (iterations === USE_DEFAULT_ITERATIONS) return { mechanism, password };
  return { mechanism, password, iterations: Number(iterations) };
}

/** The broker checks the names of the quotas. As in Kafka, deleting an unset quota is an error. */
async function changeQuotas(
  entity: QuotaEntity,
  changes: ConfigChanges,
  { connect }: ToolContext,
): Promise<void> {
  const newValues = new Map<string, number | null>();
  // This order is also that of the keys in the error message below.
  for (const [key, text] of sortLikeHashMap([...changes], ([key]) => javaHash(key))) {
    newValues.set(key, text === null ? null : parseQuotaValue(key, text));
  }

  const client = await connect();
  // Every part of the entity has a name, so at most one quota matches.
  const [currentQuota] = await client.retry(() => listQuotas(client, entity));
  const deletedKeys = [...newValues.keys()].filter((key) => newValues.get(key) === null);
  const unsetKeys = deletedKeys.filter((key) => currentQuota?.values[key] === undefined);
  if (unsetKeys.length > 0) throw new ToolError(`Invalid config(s): ${unsetKeys.join(',')}`);

  await client.retry(() => alterQuotas(client, entity, newValues));
}

function parseQuotaValue(key: string, text: string): number {
  const value = Number(text);
  if (text === '' || !Number.isFinite(value)) {
    throw new UsageError(`${key} is not a quota, or its value is not a number`);
  }
  return value;
}
