/** Clients for the tests of a node's schema registry. */
import type { RunningBroker } from '../../../src';
import { clientProperties } from '../../../src/broker/plan/client-access';
import { createClusterClient } from '../../../src/cli/shared/connect';
import { sendRequest } from './requests';

export const STANDARD_AUTHORIZER = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
};

export const basic = (login: string) => ({
  authorization: `Basic ${Buffer.from(login).toString('base64')}`,
});

/** `request` is like `GET /subjects`. */
export async function callRegistry(
  { registryUrl }: { readonly registryUrl?: string | undefined },
  request: string,
  body?: object,
  headers = {},
) {
  const [method = '', path = ''] = request.split(' ');
  const answer = await sendRequest(registryUrl, path, {
    method,
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body) ?? '',
  });
  return { ...answer, body: JSON.parse(answer.body) };
}

/** Logs in as the first user, if there are any. */
export function adminOf(broker: Pick<RunningBroker, 'bootstrapServers' | 'security'>) {
  const { bootstrapServers, security } = broker;
  const passwords = new Map(Object.entries(security.users));
  const [user] = passwords.keys();
  const login = user && clientProperties({ passwords, nodePassword: '' }, user, '', '');
  return createClusterClient({ bootstrapServer: bootstrapServers }, login || new Map());
}
