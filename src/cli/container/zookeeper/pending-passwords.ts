/**
 * With ZooKeeper, `kafka-configs` could create SCRAM users before any broker ran. ottla queues them
 * in the broker's container or in its substitute for ZooKeeper until there is a controller.
 */

import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import type { KafkaNode } from '../../../broker/node';
import type { Platform } from '../../../platform/platform';
import { getPrivateFilePath } from '../../shared/ready-file';
import type { Variables } from '../container';
import { findSubstitute, listBrokers, readLocalBrokerPorts } from './find-brokers';
import { type PendingPassword, parseConnect, sendRequest } from './messages';
import { readSecret } from './secret';

/**
 * Leaves passwords for a broker that will start in this container, and sends them to the substitute
 * at `connectString`. Resolves with false if the caller must send them to a broker instead. Rejects
 * with an OperatorError if the substitute refuses them.
 */
export async function queuePasswords(
  connectString: string,
  passwords: readonly PendingPassword[],
  variables: Variables,
): Promise<boolean> {
  const isQueuedLocally = tryQueueInContainer(passwords, variables);

  // The substitute gets them too, because this container may never start its broker.
  const substitute = await findSubstitute(connectString);
  if (substitute === undefined) return isQueuedLocally;
  const listing = await listBrokers(substitute, connectString, variables);
  if (listing === undefined) return isQueuedLocally;
  // A standalone broker is its own controller, so it would never see the substitute's passwords.
  if (listing.brokers.some(({ isAlone }) => isAlone)) return false;

  const request = { chroot: parseConnect(connectString).chroot, passwords };
  const response = await sendRequest(substitute, 'passwords', request, readSecret(variables));
  return response !== undefined;
}

/**
 * Queues the passwords in a file if this container's broker has yet to start, and returns whether
 * it did.
 */
function tryQueueInContainer(passwords: readonly PendingPassword[], variables: Variables): boolean {
  const file = getPrivateFilePath(variables, 'passwords');
  if (file === undefined || readLocalBrokerPorts(variables).length === 0) return false;
  // The image creates this marker as soon as the container's node begins to start.
  if (existsSync(`${variables.OTTLA_READY_FILE}.expected`)) return false;

  appendFileSync(file, `${JSON.stringify(passwords)}\n`, { mode: 0o600 });
  return true;
}

/** Stores the passwords queued in this container. The file stays, in case of a restart. */
export async function storeQueuedPasswords(node: KafkaNode, platform: Platform): Promise<void> {
  const file = getPrivateFilePath(platform.variables, 'passwords');
  if (file === undefined || !existsSync(file)) return;

  const lines = readFileSync(file, 'utf8').trim().split('\n');
  const passwords = lines.flatMap((line): PendingPassword[] => JSON.parse(line));
  await storePasswords(node, platform, passwords);
}

/** Stores passwords as SCRAM credentials through the controller of `node`, in their order. */
export async function storePasswords(
  node: KafkaNode,
  platform: Platform,
  passwords: readonly PendingPassword[],
): Promise<void> {
  // Loading the admin code only here keeps other containers' startup fast.
  const users: typeof import('../../../tools/admin/users') = require('../../../tools/admin/users');
  const client = { platform, sendToAny: node.sendToController.bind(node) };
  for (const password of passwords) await users.setPassword(client, password.user, password);
}
