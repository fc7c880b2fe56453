import { InitialAccess } from '../../src/broker/initial-access';
import type { KafkaNode } from '../../src/broker/node';
import { MetadataLoader } from '../../src/metadata/loader';
import { MetadataCache } from '../../src/metadata/metadata-cache';
import { silentLogger } from '../../src/platform/logging/logger';
import { OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCES } from '../../src/protocol/acl-codes';
import type { AnyApi, RequestDraft } from '../../src/protocol/api';
import { AlterUserScramCredentials } from '../../src/protocol/apis/alter-user-scram-credentials';
import { ControllerHarness } from '../controller/controller-harness';
import { settled } from '../support/manual-context';

const random = { bytes: (length: number) => Buffer.alloc(length, 7), below: () => 0 };

const grantTo = (user: string, operation: number = OPERATIONS.read) => ({
  principal: `User:${user}`,
  operation,
  resourceType: RESOURCES.topic,
  resourceName: 'orders',
  resourcePatternType: PATTERN_TYPES.prefixed,
});

const accessFor = (user: string, grant = grantTo(user)) =>
  new InitialAccess(
    { passwords: new Map([[user, 'secret']]), grants: [grant], nodePassword: 'node' },
    { random, log: silentLogger },
  );

/** A node that applies the controller's records only with `catchUp`, or after its own requests. */
function nodeOf(controller: ControllerHarness) {
  const metadata = new MetadataCache((run) => run());
  const loader = new MetadataLoader((image, delta) => metadata.publish(image, delta));
  const catchUp = (): void => {
    const baseOffset = metadata.appliedOffset + 1;
    const records = controller.records.slice(baseOffset);
    const lastOffset = controller.records.length - 1;
    if (records.length === 0) return;
    loader.handleCommit([{ baseOffset, lastOffset, epoch: 1, appendTimestampMs: 0, records }]);
  };
  const sendToController = async (api: AnyApi, request: RequestDraft<AnyApi>) => {
    void settled().then(catchUp);
    return controller.request(api, request);
  };
  catchUp();
  const node = { quorum: { metadata }, sendToController } as unknown as KafkaNode;
  return { node, metadata, catchUp };
}

test('a later start replaces the ACLs and users of the options, and keeps others', async () => {
  const controller = new ControllerHarness();
  await accessFor('alice').applyTo(nodeOf(controller).node);
  const secrets = { salt: Buffer.alloc(20, 1), saltedPassword: Buffer.alloc(32, 2) };
  const upsertions = [{ name: 'added', mechanism: 1, iterations: 4096, ...secrets }];
  controller.request(AlterUserScramCredentials, { deletions: [], upsertions });
  const { node, metadata } = nodeOf(controller);
  await accessFor('bob').applyTo(node);
  const credentials = [...metadata.image.scramByKey.values()];
  const users = credentials.map(({ user, mechanism }) => `${user} ${mechanism}`);
  expect(users.sort()).toEqual(['added 1', 'bob 1', 'bob 2']);
  expect([...metadata.image.aclsById.values()]).toMatchObject([
    {
      principal: 'User:bob',
      host: '*',
      operation: OPERATIONS.read,
      permissionType: PERMISSIONS.allow,
      resourceType: RESOURCES.topic,
      resourceName: 'orders',
      patternType: PATTERN_TYPES.prefixed,
    },
  ]);
});

test('a second node stores nothing, and waits until it has what the first one stored', async () => {
  const controller = new ControllerHarness();
  const access = accessFor('alice');
  const second = nodeOf(controller);
  await access.applyTo(nodeOf(controller).node);
  const { length } = controller.records;
  const applied = jest.fn();
  const applying = access.applyTo(second.node).then(applied);
  await settled();
  expect(applied).not.toHaveBeenCalled();
  second.catchUp();
  await applying;
  expect(controller.records).toHaveLength(length);
});

test('a node does not start if the controller refuses an ACL', async () => {
  const access = accessFor('alice', grantTo('alice', 1));
  const { node } = nodeOf(new ControllerHarness());
  await expect(access.applyTo(node)).rejects.toThrow('has refused the option acls');
});
