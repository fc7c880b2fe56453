/** The states of a login, with a mechanism that needs two messages. */
import { monotonicMs, wallMs } from '../../../src/base/times';
import { silentLogger } from '../../../src/platform/logging/logger';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { SaslHandshake } from '../../../src/protocol/apis/sasl-handshake';
import { Errors } from '../../../src/protocol/errors';
import { ANONYMOUS } from '../../../src/security/principal';
import type { SaslListener } from '../../../src/security/sasl/sasl-listener';
import { SaslError } from '../../../src/security/sasl/sasl-server';
import { SaslAuthenticator } from '../../../src/server/connection/sasl-authenticator';

const WALL_START_MS = 1_000_000;
const ALICE = { type: 'User', name: 'alice' };
const MESSAGE = Buffer.of(1);

function setUp(maxReauthMs = 0) {
  const clock = {
    nowMs: 500,
    monotonicMs: () => monotonicMs(clock.nowMs),
    wallMs: () => wallMs(WALL_START_MS + clock.nowMs),
    sleep: jest.fn(async (_delayMs: number) => undefined),
  };
  /** What the next login finds out about the client. */
  const client = { principal: ALICE, validForMs: Number.NaN, error: undefined as unknown };
  const createServer = () => {
    let messages = 0;
    const { principal, validForMs, error } = client;
    const server = {
      principal,
      expiresAtMs: Number.isNaN(validForMs) ? undefined : clock.wallMs() + validForMs,
      isComplete: false,
      respond() {
        if (error !== undefined) throw error;
        server.isComplete = ++messages === 2;
        return MESSAGE;
      },
    };
    return server;
  };
  const listener = { createServer, maxReauthMs: () => maxReauthMs, failureDelayMs: 70 };
  const authenticator = new SaslAuthenticator({
    clock,
    logger: silentLogger,
    listener: listener as unknown as SaslListener,
  });
  const session = {
    principal: ANONYMOUS,
    clientHost: '10.0.0.1',
    logFields: {},
    reportRejection: jest.fn(),
  };
  const context = { apiVersion: 1, session, closeAfterResponse: jest.fn() };
  const begin = (apiVersion = 1) => authenticator.handshake('M', { ...context, apiVersion });
  const send = () => authenticator.authenticate(MESSAGE, context);
  const logIn = async () => {
    await begin();
    await send();
    return send();
  };
  return { clock, client, authenticator, session, context, begin, send, logIn };
}

test('a client has its user only after the last message', async () => {
  const { authenticator, session, begin, send } = setUp(9000);
  await begin();
  expect(await send()).toMatchObject({ sessionLifetimeMs: 0 });
  expect([session.principal, authenticator.allows(Metadata)]).toEqual([ANONYMOUS, false]);
  await send();
  expect([session.principal, authenticator.allows(Metadata)]).toEqual([ALICE, true]);
});

test.each([
  [9000, Number.NaN, 9000],
  [0, 4000, 4000],
  [9000, 4000, 4000],
  [3000, 4000, 3000],
])(
  'with connections.max.reauth.ms=%i and credentials for %d ms, a session lasts %i ms',
  async (maxReauthMs, validForMs, lifetimeMs) => {
    const { clock, client, authenticator, logIn } = setUp(maxReauthMs);
    client.validForMs = validForMs;
    expect((await logIn())?.sessionLifetimeMs).toBe(lifetimeMs);
    clock.nowMs += lifetimeMs;
    expect(authenticator.allows(Metadata)).toBe(true);
    clock.nowMs += 1;
    expect(() => authenticator.allows(Metadata)).toThrow('did not re-authenticate in time');
    expect(authenticator.allows(SaslHandshake)).toBe(true);
  },
);

test('credentials that have just expired do not give a session without an end', async () => {
  const { clock, client, authenticator, logIn } = setUp();
  client.validForMs = -5;
  expect((await logIn())?.sessionLifetimeMs).toBe(1);
  clock.nowMs += 1;
  expect(() => authenticator.allows(Metadata)).toThrow('did not re-authenticate in time');
});

test('a second login replaces the end of the session, also with none', async () => {
  const { clock, client, authenticator, begin, logIn } = setUp();
  client.validForMs = 4000;
  await logIn();
  client.validForMs = Number.NaN;
  expect((await logIn())?.sessionLifetimeMs).toBe(0);
  clock.nowMs += 5000;
  expect(authenticator.allows(Metadata)).toBe(true);
  expect((await begin()).errorCode).toBe(Errors.ILLEGAL_SASL_STATE);
});

test('a second login has 30 s from its own start', async () => {
  const { clock, authenticator, begin, logIn } = setUp(90_000);
  await logIn();
  clock.nowMs += 60_000;
  await begin();
  const isOverdueIn = (ms: number) => authenticator.isOverdue(monotonicMs(clock.nowMs + ms));
  expect([isOverdueIn(29_999), isOverdueIn(30_000)]).toEqual([false, true]);
});

test('a second login cannot change the type of the principal', async () => {
  const { client, session, logIn } = setUp(9000);
  await logIn();
  client.principal = { ...ALICE, type: 'Group' };
  expect((await logIn())?.errorCode).toBe(Errors.SASL_AUTHENTICATION_FAILED);
  expect(session.principal).toEqual(ALICE);
});

test.each([
  [1, true, Errors.SASL_AUTHENTICATION_FAILED, 'alice'],
  [0, false, undefined, undefined],
])(
  'a failure after SaslHandshake version %i is delayed, and names the user if it exists: %s',
  async (version, isUserKnown, errorCode, user) => {
    const { clock, client, session, context, begin, send } = setUp();
    client.error = new SaslError('wrong', { user: 'alice', isUserKnown, fix: 'retry' });
    await begin(version);
    expect((await send())?.errorCode).toBe(errorCode);
    expect(clock.sleep.mock.calls).toEqual([[70]]);
    expect(context.closeAfterResponse).toHaveBeenCalledTimes(1);
    const rejection = { kind: 'login', reason: 'wrong', user, fix: 'retry' };
    expect(session.reportRejection.mock.calls).toEqual([[rejection]]);
  },
);
