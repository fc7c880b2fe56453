import { InvariantError } from '../../../src/base/invariant';
import { wallMs } from '../../../src/base/times';
import { tokenHmac } from '../../../src/metadata/delegation-tokens';
import type { DelegationToken } from '../../../src/metadata/image/access';
import { nodeRandom } from '../../../src/platform/crypto/node-random';
import type { SaslContext, SaslServer } from '../../../src/security/sasl/sasl-server';
import { scram } from '../../../src/security/sasl/scram';
import {
  clientProof,
  SCRAM_MECHANISMS,
  type ScramMechanism,
  saltedPassword,
} from '../../../src/security/sasl/scram-credentials';
import { testSettings } from '../../support/settings';

const NOW_MS = 1000;
const TOKEN: DelegationToken = {
  tokenId: 'token-1',
  owner: 'Service:urn:alice',
  requester: 'User:admin',
  renewers: [],
  issueTimestampMs: 0n,
  maxTimestampMs: 9000n,
  expirationTimestampMs: 5000n,
};

function createServer(
  mechanism: ScramMechanism,
  token: DelegationToken,
  key = 'secret',
): SaslServer {
  const settings = testSettings({ 'delegation.token.secret.key': key }).ofListener('CLIENTS');
  const context = {
    settings,
    clock: { wallMs: () => wallMs(NOW_MS) },
    random: nodeRandom,
    image: () => ({ tokensById: new Map([[token.tokenId, token]]) }),
  };
  return scram(mechanism)(context as unknown as SaslContext).createServer();
}

/** Authenticates like a client. */
async function authenticate(
  server: SaslServer,
  mechanism: ScramMechanism,
  password: string,
): Promise<void> {
  const respond = async (text: string) =>
    Buffer.from(await server.respond(Buffer.from(text))).toString();
  const bare = `n=${TOKEN.tokenId},r=abc,tokenauth=true`;
  const first = await respond(`n,,${bare}`);
  const [, nonce = '', salt = '', iterations] = /^r=(.*),s=(.*),i=(\d+)$/.exec(first) ?? [];
  const salted = saltedPassword(
    mechanism,
    password,
    Buffer.from(salt, 'base64'),
    Number(iterations),
  );
  const final = `c=biws,r=${nonce}`;
  const proof = clientProof(mechanism.hash, salted, `${bare},${first},${final}`);
  await respond(`${final},p=${proof.toString('base64')}`);
}

const SECRET = tokenHmac('secret', TOKEN.tokenId).toString('base64');

describe.each(SCRAM_MECHANISMS.map((mechanism) => [mechanism.name, mechanism] as const))(
  'a delegation token with %s',
  (_name, mechanism) => {
    test('authenticates its owner until it expires', async () => {
      const server = createServer(mechanism, TOKEN);
      await authenticate(server, mechanism, SECRET);
      expect(server.isComplete).toBe(true);
      expect(server.principal).toEqual({
        type: 'Service',
        name: 'urn:alice',
        isTokenAuthenticated: true,
      });
      expect(server.expiresAtMs).toBe(5000);
      expect(() => server.respond(Buffer.alloc(0))).toThrow(InvariantError);
    });

    test('needs its secret', async () => {
      const server = createServer(mechanism, TOKEN);
      await expect(authenticate(server, mechanism, 'wrong')).rejects.toThrow('wrong password');
      expect(server.isComplete).toBe(false);
      expect(() => server.principal).toThrow(InvariantError);
    });

    test('is unknown if it was deleted, or if the node has no secret key', async () => {
      const withoutToken = createServer(mechanism, { ...TOKEN, tokenId: 'other' });
      for (const server of [withoutToken, createServer(mechanism, TOKEN, '')]) {
        await expect(authenticate(server, mechanism, SECRET)).rejects.toThrow('unknown delegation');
      }
    });

    test('is rejected once it has expired', async () => {
      const server = createServer(mechanism, { ...TOKEN, expirationTimestampMs: 999n });
      await expect(authenticate(server, mechanism, SECRET)).rejects.toThrow('expired delegation');
    });
  },
);
