/** For the tests of the Topics view. */
import type { RunningBroker } from '../../../src';
import { GroupClient } from './groups-support';

/** Calls the endpoints of the console that has this link. */
export function callerOf(link: string | undefined) {
  const { origin, hash } = new URL(`${link}`);
  const headers = {
    authorization: `Bearer ${hash.replace('#token=', '')}`,
    'content-type': 'application/json',
  };
  const send = (path: string, query = {}, init: RequestInit = {}) =>
    fetch(`${origin}/api${path}?${new URLSearchParams(query)}`, { ...init, headers });
  const parsed = async (response: Response) => ({
    status: response.status,
    body: JSON.parse(await response.text()),
  });
  return {
    get: async (path: string, query = {}) => parsed(await send(path, query)),
    post: async (path: string, body: object) =>
      parsed(await send(path, {}, { method: 'POST', body: JSON.stringify(body) })),
    async lines(path: string, query = {}) {
      const text = await (await send(path, query)).text();
      return text
        .trimEnd()
        .split('\n')
        .map((line) => JSON.parse(line));
    },
  };
}

/** Commits an offset in each of the first partitions, for a group without members. */
export async function commitFor(
  broker: Pick<RunningBroker, 'bootstrapServers'>,
  groupId: string,
  topic: string,
  ...offsets: number[]
) {
  const groups = new GroupClient(broker);
  await groups.commit(groupId, topic, ...offsets);
  groups.client.close();
}
