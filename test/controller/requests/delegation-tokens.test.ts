import { createHmac } from 'node:crypto';
import { CreateDelegationToken } from '../../../src/protocol/apis/create-delegation-token';
import { ExpireDelegationToken } from '../../../src/protocol/apis/expire-delegation-token';
import { RenewDelegationToken } from '../../../src/protocol/apis/renew-delegation-token';
import { errorName } from '../../../src/protocol/errors';
import { ControllerHarness, SETTINGS } from '../controller-harness';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

type Renewer = { principalType: string; principalName: string };

const user = (principalName: string): Renewer => ({ principalType: 'User', principalName });

/** Creates a token for `User:alice`, who is also its requester. */
function create(harness: ControllerHarness, renewers: Renewer[] = [], maxLifetimeMs = -1n) {
  harness.principal = 'User:alice';
  return harness.request(CreateDelegationToken, {
    ownerPrincipalType: null,
    ownerPrincipalName: null,
    renewers,
    maxLifetimeMs,
  });
}

const expire = (harness: ControllerHarness, hmac: Uint8Array, expiryTimePeriodMs: bigint) =>
  harness.request(ExpireDelegationToken, { hmac, expiryTimePeriodMs });

const renew = (harness: ControllerHarness, hmac: Uint8Array, renewPeriodMs = -1n) =>
  harness.request(RenewDelegationToken, { hmac, renewPeriodMs });

describe('CreateDelegationToken', () => {
  test('creates a token whose secret every node with the same key can compute', () => {
    const harness = new ControllerHarness();
    const response = create(harness, [user('bob')]);
    expect(response).toMatchObject({
      errorCode: 0,
      principalType: 'User',
      principalName: 'alice',
      tokenRequesterPrincipalName: 'alice',
      expiryTimestampMs: BigInt(DAY_MS),
      maxTimestampMs: BigInt(7 * DAY_MS),
    });
    const hmac = createHmac('sha512', 'secret').update(response.tokenId).digest();
    expect(Buffer.from(response.hmac)).toEqual(hmac);
    expect(harness.image.tokensById.get(response.tokenId)).toMatchObject({
      owner: 'User:alice',
      requester: 'User:alice',
      renewers: ['User:bob'],
    });
  });

  test('creates a token for another owner', () => {
    const harness = new ControllerHarness();
    harness.principal = 'User:admin';
    const response = harness.request(CreateDelegationToken, {
      ownerPrincipalType: 'User',
      ownerPrincipalName: 'alice',
      renewers: [],
      maxLifetimeMs: -1n,
    });
    expect(response).toMatchObject({
      principalName: 'alice',
      tokenRequesterPrincipalName: 'admin',
    });
  });

  test('limits the lifetime to the requested one, and to that of the settings', () => {
    const harness = new ControllerHarness();
    expect(create(harness, [], 5n)).toMatchObject({ maxTimestampMs: 5n, expiryTimestampMs: 5n });
    expect(create(harness, [], 0n).maxTimestampMs).toBe(BigInt(7 * DAY_MS));
    const greatest = 2n ** 63n - 1n;
    expect(create(harness, [], greatest).maxTimestampMs).toBe(BigInt(7 * DAY_MS));
  });

  test.each([
    ['DELEGATION_TOKEN_AUTH_DISABLED', { secretKey: '' }, 33, []],
    ['UNSUPPORTED_VERSION', {}, 13, []],
    ['INVALID_PRINCIPAL_TYPE', {}, 33, [{ principalType: 'Group', principalName: 'staff' }]],
  ])('returns %s and writes no record', (error, changes, metadataVersion, renewers) => {
    const delegationTokens = { ...SETTINGS.delegationTokens, ...changes };
    const harness = new ControllerHarness({ delegationTokens }, metadataVersion);
    expect(errorName(create(harness, renewers).errorCode)).toBe(error);
    expect(harness.image.tokensById.size).toBe(0);
  });

  test('omits the requester in version 2, which has no field for it', () => {
    const request = {
      ownerPrincipalType: null,
      ownerPrincipalName: null,
      renewers: [],
      maxLifetimeMs: -1n,
    };
    const response = new ControllerHarness().request(CreateDelegationToken, request, 2);
    expect(response).toMatchObject({ principalName: 'ANONYMOUS', tokenRequesterPrincipalName: '' });
  });
});

describe('RenewDelegationToken', () => {
  test('is for the owner and the renewers, until the maximum lifetime', () => {
    const harness = new ControllerHarness();
    const { hmac } = create(harness, [user('bob')], BigInt(2 * DAY_MS));
    harness.advance(DAY_MS - HOUR_MS);
    harness.principal = 'User:bob';
    expect(renew(harness, hmac, 5n).expiryTimestampMs).toBe(BigInt(DAY_MS - HOUR_MS + 5));
    expect(renew(harness, hmac).expiryTimestampMs).toBe(BigInt(2 * DAY_MS - HOUR_MS));
    harness.advance(2 * HOUR_MS);
    expect(renew(harness, hmac).expiryTimestampMs).toBe(BigInt(2 * DAY_MS));
    harness.principal = 'User:eve';
    expect(errorName(renew(harness, hmac).errorCode)).toBe('DELEGATION_TOKEN_OWNER_MISMATCH');
  });

  test('cannot revive an expired token', () => {
    const harness = new ControllerHarness();
    const { hmac } = create(harness, [], 5n);
    harness.advance(6);
    expect(errorName(renew(harness, hmac).errorCode)).toBe('DELEGATION_TOKEN_EXPIRED');
  });

  test('returns DELEGATION_TOKEN_NOT_FOUND for an unknown secret', () => {
    const response = renew(new ControllerHarness(), Buffer.from('unknown'));
    expect(errorName(response.errorCode)).toBe('DELEGATION_TOKEN_NOT_FOUND');
  });
});

describe('ExpireDelegationToken', () => {
  test('cannot revive a token, and removes it at once only if the period is negative', () => {
    const harness = new ControllerHarness();
    const { hmac } = create(harness);
    harness.advance(5);
    expire(harness, hmac, 0n);
    expect([...harness.image.tokensById.values()]).toMatchObject([{ expirationTimestampMs: 5n }]);
    harness.advance(1);
    expect(errorName(expire(harness, hmac, 9n).errorCode)).toBe('DELEGATION_TOKEN_EXPIRED');
    expect(expire(harness, hmac, -1n)).toMatchObject({ errorCode: 0, expiryTimestampMs: 6n });
    expect(harness.image.tokensById.size).toBe(0);
  });

  test('changes when the token expires, but not beyond its maximum lifetime', () => {
    const harness = new ControllerHarness();
    const { hmac } = create(harness);
    expect(expire(harness, hmac, 5n).expiryTimestampMs).toBe(5n);
    expect(expire(harness, hmac, BigInt(9 * DAY_MS)).expiryTimestampMs).toBe(BigInt(7 * DAY_MS));
    harness.principal = 'User:eve';
    expect(errorName(expire(harness, hmac, -1n).errorCode)).toBe('DELEGATION_TOKEN_OWNER_MISMATCH');
  });
});

test('the controller removes expired tokens', () => {
  const harness = new ControllerHarness();
  for (let count = 0; count < 1001; count += 1) create(harness, [], 5n);
  create(harness);
  harness.advance(HOUR_MS);
  expect(harness.image.tokensById.size).toBe(1);
});

test('the controller looks for expired tokens once per interval', () => {
  const harness = new ControllerHarness();
  harness.advance(HOUR_MS);
  create(harness, [], 5n);
  harness.advance(HOUR_MS - 1);
  expect(harness.image.tokensById.size).toBe(1);
  harness.advance(1);
  expect(harness.image.tokensById.size).toBe(0);
});

describe.each([
  ['renewing', renew],
  ['expiring', expire],
])('%s a token', (_, change) => {
  test('needs its exact secret, and changes no other token', () => {
    const harness = new ControllerHarness();
    create(harness);
    const { hmac, tokenId } = create(harness);
    for (const wrong of [hmac.subarray(0, -1), Buffer.alloc(hmac.length)]) {
      expect(errorName(change(harness, wrong, 5n).errorCode)).toBe('DELEGATION_TOKEN_NOT_FOUND');
    }
    expect(harness.recordsDuring(() => change(harness, hmac, 5n))).toMatchObject([
      { value: { tokenId } },
    ]);
    expect(harness.image.tokensById.get(tokenId)?.expirationTimestampMs).toBe(5n);
  });

  test('is refused while tokens are disabled', () => {
    const delegationTokens = { ...SETTINGS.delegationTokens, secretKey: '' };
    const response = change(new ControllerHarness({ delegationTokens }), Buffer.alloc(64), 5n);
    expect(errorName(response.errorCode)).toBe('DELEGATION_TOKEN_AUTH_DISABLED');
  });

  test('that somebody else requested is allowed for its owner', () => {
    const harness = new ControllerHarness();
    const { hmac } = harness.request(CreateDelegationToken, {
      ownerPrincipalType: 'User',
      ownerPrincipalName: 'bob',
      renewers: [],
      maxLifetimeMs: -1n,
    });
    harness.principal = 'User:bob';
    expect(change(harness, hmac, 5n).errorCode).toBe(0);
  });
});
