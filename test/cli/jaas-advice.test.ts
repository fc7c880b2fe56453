/** Without `--env`, ottla reads no JAAS file, and says so if a login is missing. */
import { workerFile } from '../../src/broker/worker-file';
import { type StartFlags, toNodeOptions } from '../../src/cli/commands/start-options';
import { runNodes } from '../../src/cli/start/run';
import { planClusters } from '../../src/cli/start/sources';
import { nodePlatform } from '../../src/platform/node';
import { Sandbox } from './command';

const place = new Sandbox();
afterAll(() => place.end());

place.write(
  'jaas.conf',
  'KafkaServer { PlainLoginModule required user_alice="secret"; OAuthBearerLoginModule required; };',
);
const WITH_FILE = { KAFKA_OPTS: `-Djava.security.auth.login.config=${place.path('jaas.conf')}` };
const ADVICE = `the JAAS file ${place.path('jaas.conf')} only if you add --env`;

async function startAndStop(mechanism: string, variables: NodeJS.ProcessEnv, flags?: StartFlags) {
  const properties = `listeners=SASL_PLAINTEXT://localhost:0\nsasl.enabled.mechanisms=${mechanism}`;
  place.write('server.properties', properties);
  const options = toNodeOptions({ file: place.path('server.properties'), memory: true, ...flags });
  const platform = { ...nodePlatform({ level: 'silent', workerFile }), variables };
  const deployment = await runNodes(await planClusters(options, platform), options, platform);
  await deployment.stop();
}

test.each(['PLAIN', 'OAUTHBEARER'])(
  'the error for a missing login of %s advises --env, with which the node starts',
  async (mechanism) => {
    await expect(startAndStop(mechanism, WITH_FILE)).rejects.toThrow(ADVICE);
    await startAndStop(mechanism, WITH_FILE, { env: true });
  },
);

test.each([
  ['no variable names a JAAS file', 'PLAIN', { KAFKA_OPTS: '-Xmx1g' }, 'has no users for PLAIN'],
  ['it is not about a login', 'GSSAPI', WITH_FILE, 'does not support'],
])('an error does not advise --env if %s', async (_name, mechanism, variables, problem) => {
  const start = startAndStop(mechanism, variables);
  await expect(start).rejects.toThrow(problem);
  await expect(start).rejects.not.toThrow('--env');
});

test('an error in a login that overrides the JAAS file does not advise --env', async () => {
  const set = ['listener.name.sasl_plaintext.plain.sasl.jaas.config=ScramLoginModule required;'];
  const start = startAndStop('PLAIN', WITH_FILE, { set });
  await expect(start).rejects.toThrow('has another login module');
  await expect(start).rejects.not.toThrow('--env');
});
