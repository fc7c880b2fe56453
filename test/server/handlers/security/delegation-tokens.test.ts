import type { AnyApi, RequestDraft, RequestOf, ResponseOf } from '../../../../src/protocol/api';
import { CreateDelegationToken } from '../../../../src/protocol/apis/create-delegation-token';
import { DescribeDelegationToken } from '../../../../src/protocol/apis/describe-delegation-token';
import { ExpireDelegationToken } from '../../../../src/protocol/apis/expire-delegation-token';
import { RenewDelegationToken } from '../../../../src/protocol/apis/renew-delegation-token';
import { withDefaults } from '../../../../src/protocol/codec/codec';
import { errorName } from '../../../../src/protocol/errors';
import type { Authorizer } from '../../../../src/security/authorizer/authorizer';
import { formatPrincipal, type Principal } from '../../../../src/security/principal';
import type { RequestContext } from '../../../../src/server/context';
import { handleRequest } from '../../../../src/server/dispatch';
import { handlers } from '../../../../src/server/handlers';
import type { Services } from '../../../../src/server/services';
import { Session } from '../../../../src/server/session';
import type { SecurityProtocol } from '../../../../src/settings/listeners';
import { ControllerHarness } from '../../../controller/controller-harness';
import { testSettings } from '../../../support/settings';

interface ClientOptions {
  readonly securityProtocol?: SecurityProtocol;
  readonly principal?: Principal;
  /** `operation name` of everything that the client may do, beside its own tokens. */
  readonly allowed?: readonly string[];
}

function authorizerWith(allowed: readonly string[]): Authorizer {
  const authorizer: Pick<Authorizer, 'isAllowed' | 'reportDenied'> = {
    isAllowed: (_client, operation, { name }) => allowed.includes(`${operation} ${name}`),
    reportDenied: () => undefined,
  };
  return authorizer as Authorizer;
}

const user = (principalName: string) => ({ principalType: 'User', principalName });

/** A broker and its controller, to which the broker forwards requests. */
class TokenBroker {
  readonly controller = new ControllerHarness();
  readonly #services: Services;

  constructor(secretKey = 'secret') {
    const forward = async (api: AnyApi, request: unknown, { session }: RequestContext) => {
      this.controller.principal = formatPrincipal(session.principal);
      return this.controller.request(api, request as never);
    };
    this.#services = {
      image: () => this.controller.image,
      settings: testSettings({ 'delegation.token.secret.key': secretKey }),
      controller: { forward },
    } as unknown as Services;
  }

  client(name: string, options: ClientOptions = {}) {
    const { securityProtocol = 'SASL_SSL', allowed = [] } = options;
    const session = new Session({
      connectionId: 1,
      listener: 'CLIENTS',
      listenerType: 'broker',
      securityProtocol,
      clientHost: '10.0.0.1',
      clientPort: 1234,
      principal: options.principal ?? { type: 'User', name },
      authorizer: authorizerWith(allowed),
    });
    return async <A extends AnyApi>(api: A, draft: RequestDraft<A>): Promise<ResponseOf<A>> => {
      const handler = handlers.find((each) => each.api === api);
      if (handler === undefined) throw new Error(`${api.name} is not served`);
      const request = withDefaults(api.request, draft) as RequestOf<A>;
      const context = { session, apiVersion: api.servedVersions[1] } as RequestContext;
      const response = await handleRequest(handler, request, context, this.#services);
      return withDefaults(api.response, response as never) as ResponseOf<A>;
    };
  }
}

const createRequest = (owner: string | null = null, renewers = [user('bob')]) => ({
  ownerPrincipalType: owner === null ? null : 'User',
  ownerPrincipalName: owner,
  renewers,
  maxLifetimeMs: -1n,
});

describe('the requests for delegation tokens', () => {
  test.each<[string, ClientOptions]>([
    ['on a listener without security', { securityProtocol: 'PLAINTEXT' }],
    [
      'without a certificate',
      { securityProtocol: 'SSL', principal: { type: 'User', name: 'ANONYMOUS' } },
    ],
    [
      'that authenticated with a token',
      { principal: { type: 'User', name: 'alice', isTokenAuthenticated: true } },
    ],
  ])('are not allowed for a client %s', async (_which, options) => {
    const request = new TokenBroker().client('alice', options);
    const hmac = Buffer.alloc(64);
    const responses = [
      await request(CreateDelegationToken, createRequest()),
      await request(RenewDelegationToken, { hmac, renewPeriodMs: -1n }),
      await request(ExpireDelegationToken, { hmac, expiryTimePeriodMs: -1n }),
      await request(DescribeDelegationToken, { owners: null }),
    ];
    for (const { errorCode } of responses) {
      expect(errorName(errorCode)).toBe('DELEGATION_TOKEN_REQUEST_NOT_ALLOWED');
    }
  });

  test('are allowed with a client certificate', async () => {
    const request = new TokenBroker().client('CN=alice', { securityProtocol: 'SSL' });
    expect((await request(CreateDelegationToken, createRequest())).errorCode).toBe(0);
  });

  test('need an ACL to create a token for another user', async () => {
    const broker = new TokenBroker();
    const refused = await broker.client('admin')(CreateDelegationToken, createRequest('alice'));
    expect(errorName(refused.errorCode)).toBe('DELEGATION_TOKEN_AUTHORIZATION_FAILED');
    expect(refused.principalName).toBe('alice');
    const allowed = ['createTokens User:alice'];
    const request = broker.client('admin', { allowed });
    const response = await request(CreateDelegationToken, createRequest('alice'));
    expect(response).toMatchObject({
      errorCode: 0,
      principalName: 'alice',
      tokenRequesterPrincipalName: 'admin',
    });
  });
});

describe('DescribeDelegationToken', () => {
  const describeTokens = async (
    request: ReturnType<TokenBroker['client']>,
    owners: ReturnType<typeof user>[] | null,
  ) => {
    const { errorCode, tokens } = await request(DescribeDelegationToken, { owners });
    expect(errorCode).toBe(0);
    return tokens.map(({ principalName }) => principalName);
  };

  test('returns the tokens that the client may see, of the requested owners', async () => {
    const broker = new TokenBroker();
    await broker.client('alice')(CreateDelegationToken, createRequest());
    await broker.client('carol')(CreateDelegationToken, createRequest(null, []));
    const renewer = broker.client('bob');
    expect(await describeTokens(renewer, null)).toEqual(['alice']);
    expect(await describeTokens(renewer, [user('carol')])).toEqual([]);
    expect(await describeTokens(renewer, [])).toEqual([]);
    const admin = broker.client('admin', { allowed: ['describeTokens User:carol'] });
    expect(await describeTokens(admin, null)).toEqual(['carol']);
  });

  test('returns the secret, which renews the token', async () => {
    const broker = new TokenBroker();
    await broker.client('alice')(CreateDelegationToken, createRequest());
    const { tokens } = await broker.client('bob')(DescribeDelegationToken, { owners: null });
    const hmac = tokens[0]?.hmac ?? Buffer.alloc(0);
    const renewed = await broker.client('bob')(RenewDelegationToken, { hmac, renewPeriodMs: 5n });
    expect(renewed).toMatchObject({ errorCode: 0, expiryTimestampMs: 5n });
  });

  test('tells the owner, the requester and the three times of a token apart', async () => {
    const broker = new TokenBroker();
    const allowed = ['createTokens User:alice'];
    const create = broker.client('admin', { allowed });
    const created = await create(CreateDelegationToken, createRequest('alice'));
    const token = {
      principalName: 'alice',
      tokenRequesterPrincipalName: 'admin',
      renewers: [user('bob')],
      issueTimestamp: created.issueTimestampMs,
      expiryTimestamp: created.expiryTimestampMs,
      maxTimestamp: created.maxTimestampMs,
    };
    for (const name of ['alice', 'admin', 'bob']) {
      const response = await broker.client(name)(DescribeDelegationToken, { owners: [user(name)] });
      expect(response.tokens).toMatchObject([token]);
    }
  });

  test('returns an error if tokens are disabled', async () => {
    const request = new TokenBroker('').client('alice');
    const { errorCode } = await request(DescribeDelegationToken, { owners: null });
    expect(errorName(errorCode)).toBe('DELEGATION_TOKEN_AUTH_DISABLED');
  });
});
