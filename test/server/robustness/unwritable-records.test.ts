/** Requests whose records cannot be written get an error, and change nothing. */
import { ControllerState } from '../../../src/controller/state';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import { BrokerHeartbeat } from '../../../src/protocol/apis/broker-heartbeat';
import { CreateDelegationToken } from '../../../src/protocol/apis/create-delegation-token';
import { Errors } from '../../../src/protocol/errors';
import { AppendRejected } from '../../../src/state-machine/machine';
import { RawClient } from '../support/raw-client';
import { startSaslNode } from '../support/sasl-node';
import { WholeNode } from '../support/whole-node';

const LONGEST = 'x'.repeat(32_767);
const user = (principalName: string) => ({ principalType: 'User', principalName });

test.each([
  ['the longest renewer', { renewers: [user(LONGEST)] }, Errors.INVALID_REQUEST],
  [
    'the longest owner',
    { ownerPrincipalType: 'User', ownerPrincipalName: LONGEST },
    Errors.INVALID_REQUEST,
  ],
  [
    'renewers of 5 MB',
    { renewers: Array.from({ length: 2500 }, () => user('x'.repeat(2000))) },
    Errors.POLICY_VIOLATION,
  ],
])('CreateDelegationToken with %s fails, and the node keeps working', async (_, fields, code) => {
  const { world, node, connect } = await startSaslNode({ 'delegation.token.secret.key': 'key' });
  const client = await connect();
  client.handshake('PLAIN');
  client.authenticate('\0alice\0alice-secret');
  await world.advance(100);
  client.responses();
  const create = async (changes: object) => {
    const owner = { ownerPrincipalType: null, ownerPrincipalName: null };
    client.send(CreateDelegationToken, 3, {
      ...owner,
      renewers: [],
      maxLifetimeMs: -1n,
      ...changes,
    });
    await world.advance(1000);
    return client.response(CreateDelegationToken, 3).errorCode;
  };
  expect(await create(fields)).toBe(code);
  expect(await create({})).toBe(Errors.NONE);
  expect(node.quorum.metadata.image.tokensById.size).toBe(1);
  await world.outcome(node.stop());
});

test('a heartbeat cannot make the record of a broker too large for a snapshot', async () => {
  const { world, node } = await WholeNode.start();
  const client = new RawClient(world.machine('other').network, 'one', 9093);
  client.send(BrokerHeartbeat, 2, {
    brokerId: 1,
    brokerEpoch: node.quorum.metadata.image.broker(1)?.epoch ?? -1,
    currentMetadataOffset: 0,
    wantFence: false,
    wantShutDown: false,
    cordonedLogDirs: Array.from({ length: 1001 }, () => 'BAAAAAAAAAAAAAAAAAAAAA'),
  });
  await world.advance(100);
  expect(client.response(BrokerHeartbeat, 2).errorCode).toBe(Errors.INVALID_REQUEST);
  await world.outcome(node.stop());
});

test('the controller does not write records that no node could replay', async () => {
  const { world, node } = await WholeNode.start();
  const { image } = node.quorum.metadata;
  const state = new ControllerState({
    image,
    hasOpenTransaction: false,
    registrationOffsets: new Map(),
  });
  const topic = metadataRecord('TopicRecord', 0, { name: 'a', topicId: 'BAAAAAAAAAAAAAAAAAAAAA' });
  expect(() => state.check([topic, topic])).toThrow(AppendRejected);
  state.check([topic]);
  expect(state.image).toBe(image);
  await world.outcome(node.stop());
});
