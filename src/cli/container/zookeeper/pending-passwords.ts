/**
 * With ZooKeeper, `kafka-configs` could create SCRAM users before any broker ran. ottla queues them
 * in the broker's container or in the substitute until there is a controller.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import type { KafkaNode } from '../../../broker/node';
import type { Platform } from '../../../platform/platform';
import { findSubstitute, listBrokers, ownListeners } from './find-brokers';
import { type PendingPassword, parseConnect, sendRequest } from './messages';
import { secretOf } from './secret';

type Variables = Platform['variables'];

/** Only the image names a ready file. Its directory is in memory and belongs to one container. */
const fileOf = ({ OTTLA_READY_FILE: ready }: Variables) => ready && `${ready}.passwords`;

/** Resolves with false if the caller must send the passwords to a broker instead. */
export async function queuePasswords(
  connect: string,
  passwords: readonly PendingPassword[],
  variables: Variables,
): Promise<boolean> {
  const file = fileOf(variables);
  // The image marks a container as soon as its node begins to start.
  const hasStarted = existsSync(`${variables.OTTLA_READY_FILE}.expected`);
  const mayStartBroker = !!file && !hasStarted && ownListeners(variables).length > 0;
  if (mayStartBroker) appendFileSync(file, `${JSON.stringify(passwords)}\n`, { mode: 0o600 });
  // A container can also have the variables of a broker and never start one.
  const substitute = await findSubstitute(connect);
  const listing = substitute && (await listBrokers(substitute, connect, variables));
  if (!substitute || !listing) return mayStartBroker;
  if (listing.brokers.some(({ isAlone }) => isAlone)) return false;
  const { chroot } = parseConnect(connect);
  return (
    (await sendRequest(substitute, 'passwords', { chroot, passwords }, secretOf(variables))) !==
    undefined
  );
}

/** Stores the passwords queued in this container. The file stays, in case of a restart. */
export async function storeQueuedPasswords(node: KafkaNode, platform: Platform): Promise<void> {
  const file = fileOf(platform.variables);
  if (!file || !existsSync(file)) return;
  const lines = readFileSync(file, 'utf8').trim().split('\n');
  await storePasswords(
    node,
    platform,
    lines.flatMap((line) => JSON.parse(line)),
  );
}

export async function storePasswords(
  node: KafkaNode,
  platform: Platform,
  passwords: readonly PendingPassword[],
): Promise<void> {
  const {
    setPassword,
  }: typeof import('../../../tools/admin/users') = require('../../../tools/admin/users');
  const client = { platform, toAny: node.sendToController.bind(node) };
  for (const password of passwords) await setPassword(client, password.user, password);
}
