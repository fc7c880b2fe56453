/**
 * Where `localhost` is also `::1`, librdkafka picks an address at random for each connection. These
 * clients connect to the literal addresses, so the tests do not depend on what `localhost` is here.
 */
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { Errors } from '../../../src/protocol/errors';
import { type Acl, createAcls } from '../../../src/tools/admin/acls';
import { isSameClient } from '../../../src/tools/explain/connections';
import { formatOrigin, isOriginOfHost } from '../../../src/tools/observer/reports/evidence';
import { eventually } from '../../support/eventually';
import { skipWithoutIpv6 } from '../../support/skip';
import {
  disconnect,
  type Fixture,
  type RawClient,
  sendHttpRequest,
  startFixture,
} from './raw-fixture';

const WRONG_ADDRESS = { 'advertised.listeners': 'PLAINTEXT://kafka.invalid:9092' };
const WITH_ACLS = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': true,
};

const explainBilling = async ({ broker }: Fixture) => (await broker.explain('billing'))[0];

function createOrdersAcl(host: string, permission: Acl['permission']): Acl {
  const resource = { resourceType: 'topic', name: 'orders', patternType: 'literal' } as const;
  return { ...resource, principal: 'User:ANONYMOUS', host, operation: 'all', permission };
}

async function lookUpOrders({ client }: RawClient): Promise<number | undefined> {
  return (await client.fetchMetadata(['orders'])).topics[0]?.errorCode;
}

/** The broker learns of a new ACL shortly after the controller has accepted it. */
const waitUntilDenied = (client: RawClient) =>
  eventually(async () => (await lookUpOrders(client)) === Errors.TOPIC_AUTHORIZATION_FAILED);

skipWithoutIpv6.describe.each([
  ['127.0.0.1', '::1'],
  ['::1', '127.0.0.1'],
])('a client that connects to %s and then to %s', (first, second) => {
  test('has left without committing the record that it has fetched', async () => {
    await using fixture = await startFixture();
    await fixture.produce(1);
    const [member, fetcher] = [fixture.client('shop', first), fixture.client('shop', second)];
    await member.joinAlone();
    await member.fetchCommittedOffset();
    await fetcher.fetchAt(0);
    await member.leave();
    await disconnect(fixture, member, fetcher);
    const text = 'left without committing the record at offset 0';
    expect((await explainBilling(fixture))?.sentence).toContain(text);
  });

  test('fetches as a member, which is shown with its real address', async () => {
    await using fixture = await startFixture();
    await fixture.produce(1);
    const member = fixture.client('shop', first);
    await member.joinAlone();
    await member.fetchCommittedOffset();
    await fixture.client('shop', second).fetchAt(0);
    const explanation = await explainBilling(fixture);
    expect(explanation?.sentence).toContain('last fetched less than 1 s ago');
    expect(explanation?.facts.join('\n')).toContain(`shop at ${first}`);
  });

  test('uses assign() if it fetches without joining', async () => {
    await using fixture = await startFixture();
    await fixture.client('shop', first).client.sendToAny(FindCoordinator, { key: 'billing' });
    await fixture.client('shop', second).fetchAt(0);
    expect(await explainBilling(fixture)).toMatchObject({ cause: 'self-assigned' });
  });

  test('has reached the advertised address', async () => {
    await using fixture = await startFixture({ settings: WRONG_ADDRESS });
    await lookUpOrders(fixture.client('shop', first));
    fixture.advance(2000);
    expect(await explainBilling(fixture)).toMatchObject({
      cause: 'unreachable-address',
      sentence: expect.stringContaining(`shop at ${first} reached`),
    });
    await fixture.client('shop', second).fetchAt(0);
    expect(await explainBilling(fixture)).toMatchObject({ cause: 'no-group' });
  });

  test('still waits for its topic after it has closed the first connection', async () => {
    await using fixture = await startFixture({ settings: WRONG_ADDRESS });
    const shop = fixture.client('shop', first);
    await lookUpOrders(shop);
    await disconnect(fixture, shop);
    fixture.advance(2000);
    expect(await fixture.broker.explain()).toEqual([]);
    await fixture.client('shop', second).client.fetchMetadata(null);
    expect(await fixture.broker.explain()).toMatchObject([{ cause: 'unreachable-address' }]);
  });

  test('is no longer rejected if the second connection works', async () => {
    await using fixture = await startFixture();
    await sendHttpRequest(fixture, first);
    expect(await fixture.broker.explain()).toMatchObject([{ cause: 'failed-connection' }]);
    fixture.advance(1);
    await fixture.client('shop', second).fetchAt(0);
    expect(await fixture.broker.explain()).toEqual([]);
  });

  test('is reported once, with its last address, if both connections are rejected', async () => {
    await using fixture = await startFixture();
    await sendHttpRequest(fixture, first);
    fixture.advance(1);
    await sendHttpRequest(fixture, second);
    const sentence = expect.stringContaining(`The client at ${second} was disconnected`);
    expect(await fixture.broker.explain()).toMatchObject([{ sentence }]);
  });

  test('is admitted only where an ACL names the address', async () => {
    await using fixture = await startFixture({ settings: WITH_ACLS });
    const [allowed, denied] = [fixture.client('shop', first), fixture.client('shop', second)];
    await createAcls(allowed.client, [createOrdersAcl(first, 'allow')]);
    await waitUntilDenied(denied);
    expect(await lookUpOrders(allowed)).toBe(Errors.NONE);
    expect(await fixture.broker.explain()).toMatchObject([{ cause: 'missing-acl' }]);
  });

  test('is told to delete the ACL that denies its real address', async () => {
    await using fixture = await startFixture({ settings: WITH_ACLS });
    const [allowed, denied] = [fixture.client('shop', first), fixture.client('shop', second)];
    const acls = [createOrdersAcl('*', 'allow'), createOrdersAcl(second, 'deny')];
    await createAcls(allowed.client, acls);
    await waitUntilDenied(denied);
    expect(await lookUpOrders(allowed)).toBe(Errors.NONE);
    const sentence = expect.stringContaining(`--host ${second}`);
    expect(await fixture.broker.explain()).toMatchObject([{ cause: 'missing-acl', sentence }]);
  });
});

test.each([
  ['127.0.0.1', '::1', true],
  ['::1', '127.0.0.1', true],
  ['::1', '::1', true],
  ['127.0.0.1', '127.0.0.2', false],
  ['::1', '127.0.0.2', false],
  ['::1', 'fd00::1', false],
])('whether %s and %s are one host is %s', (first, second, isSame) => {
  const clientAt = (host: string) => ({ clientId: 'shop', host, principal: 'User:alice' });
  expect(isSameClient(clientAt(first), clientAt(second))).toBe(isSame);
  const origin = formatOrigin({ listener: 'PLAINTEXT', clientHost: first });
  expect(isOriginOfHost(origin, second)).toBe(isSame);
});
