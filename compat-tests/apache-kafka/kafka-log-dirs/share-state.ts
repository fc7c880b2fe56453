/**
 * The share coordinators of Apache Kafka and ottla get the same random requests. Then they swap
 * their directories and continue. All responses must be the same, except for the words of errors.
 */
import { deepStrictEqual, ok } from 'node:assert';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SHARE_STATE_TOPIC } from '../../../src/base/ids';
import { DeleteShareGroupState } from '../../../src/protocol/apis/delete-share-group-state';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { InitializeShareGroupState } from '../../../src/protocol/apis/initialize-share-group-state';
import { ListOffsets } from '../../../src/protocol/apis/list-offsets';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { ReadShareGroupState } from '../../../src/protocol/apis/read-share-group-state';
import { ReadShareGroupStateSummary } from '../../../src/protocol/apis/read-share-group-state-summary';
import { WriteShareGroupState } from '../../../src/protocol/apis/write-share-group-state';
import { Errors } from '../../../src/protocol/errors';
import {
  formatKafka,
  kafkaProperties,
  missingKafka,
  startKafka,
  waitForPort,
} from '../../support/apache-kafka';
import { freePort } from '../../support/free-port';
import { startOttlaNode, temporaryDir } from '../../support/ottla';
import type { Server } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { TopicClient } from '../../support/topic-client';
import { until } from '../../support/until';
import { compareDumps } from './dumps';

const SETTINGS = [
  'share.coordinator.state.topic.num.partitions=3',
  'share.coordinator.snapshot.update.records.per.snapshot=7',
  'share.coordinator.cold.partition.snapshot.interval.ms=300',
  'share.coordinator.state.topic.prune.interval.ms=300',
  'share.coordinator.append.linger.ms=0',
];
const GROUPS = ['a', 'b:c', 'grüße'];
const LOADING: number[] = [Errors.NOT_COORDINATOR, Errors.COORDINATOR_LOAD_IN_PROGRESS];

/** Requests for which each round has higher epochs and offsets than the one before. */
function* randomRequests(topicId: string, round: number) {
  let seed = round + 1;
  const below = (limit: number): number => {
    seed = (seed * 48_271) % 0x7fff_ffff;
    return seed % limit;
  };
  const frequent = [WriteShareGroupState, WriteShareGroupState, ReadShareGroupState];
  const rare = [InitializeShareGroupState, DeleteShareGroupState, ReadShareGroupStateSummary];
  for (let at = 1_000 * round; at < 1_000 * (round + 1); at++) {
    const api = (below(8) === 0 ? rare : frequent)[below(3)];
    const near = (value: number): number => Math.floor(value) - below(2);
    const stateBatches = Array.from({ length: below(4) }, () => near(at / 20 + below(30) + 1)).map(
      (firstOffset) => ({
        firstOffset,
        lastOffset: firstOffset + below(6),
        deliveryState: [0, 2, 3, 4][below(4)] as number,
        deliveryCount: 1 + below(3),
      }),
    );
    const fields = {
      partition: below(20) === 0 ? 3 * below(2) - 1 : below(2),
      stateEpoch: near(at / 100),
      // After a reset, Kafka forgets the leader epoch when it prunes its log and starts again.
      leaderEpoch: Math.max(near(at / 50), 20 * round),
      startOffset: near(at / 20),
      deliveryCompleteCount: below(9),
      stateBatches,
    };
    const body = {
      groupId: GROUPS[below(3)] as string,
      topics: [{ topicId, partitions: [fields] }],
    };
    yield { api: api as typeof WriteShareGroupState, body };
  }
}

async function compare(root: string, servers: Server[]): Promise<void> {
  const configure = async (name: string) => {
    const [dir, file] = [join(root, name), join(root, `${name}.properties`)];
    const node = { dir, port: await freePort(), controllerPort: await freePort() };
    writeFileSync(file, kafkaProperties({ ...node, hasStaticVoters: true }) + SETTINGS.join('\n'));
    return { ...node, file };
  };
  const nodes = [await configure('one'), await configure('two')] as const;
  const start = async ({ file, port }: (typeof nodes)[0], isKafka: boolean) => {
    const server = isKafka ? startKafka(file) : await startOttlaNode(file);
    servers.push(server);
    await waitForPort(port, server);
    return new TopicClient(`localhost:${port}`, 't', 2);
  };
  const stopAll = () => Promise.all(servers.splice(0).map((server) => server.stop()));

  // Both directories need the same topic id.
  await formatKafka(nodes[0].file);
  const first = await start(nodes[0], false);
  await first.create();
  const { topics } = await first.ask(Metadata, 12, { topics: null });
  const topicId = topics[0]?.topicId as string;
  await first.ask(FindCoordinator, 6, { keyType: 2, coordinatorKeys: [`a:${topicId}:0`] });
  await stopAll();
  cpSync(nodes[0].dir, nodes[1].dir, { recursive: true });

  for (const round of [0, 1] as const) {
    const kafka = await start(nodes[round], true);
    const ottla = await start(nodes[1 - round] as (typeof nodes)[0], false);
    for (const { api, body } of randomRequests(topicId, round)) {
      const resultOf = (client: TopicClient): Promise<object> =>
        until(async () => {
          const { results } = await client.ask(api, api.servedVersions[1], body);
          const result = results[0]?.partitions[0];
          if (LOADING.includes(result?.errorCode ?? 0)) return false;
          // Unlike Kafka, ottla stores the epoch of a leader again after a reset.
          return { ...result, leaderEpoch: 0, errorMessage: Boolean(result?.errorMessage) };
        });
      const request = `${api.name} ${JSON.stringify(body)}`;
      const [ours, theirs] = await Promise.all([resultOf(ottla), resultOf(kafka)]);
      deepStrictEqual({ request, ...ours }, { request, ...theirs });
    }
    for (const client of [kafka, ottla]) await until(() => isPruned(client));
    await stopAll();
  }
  for (const { dir } of nodes) ok((await compareDumps(dir)).has('ShareUpdate'));
}

async function isPruned(client: TopicClient): Promise<boolean> {
  const partitions = [0, 1, 2].map((partitionIndex) => ({ partitionIndex, timestamp: -2n }));
  const request = { replicaId: -1, topics: [{ name: SHARE_STATE_TOPIC, partitions }] };
  const { topics } = await client.ask(ListOffsets, 7, request);
  return topics[0]?.partitions.some(({ offset }) => offset > 0) === true;
}

export const suite: OwnBrokersSuite = {
  name: 'share-state',
  broker: 'own',
  missing: missingKafka,
  cases: [
    {
      name: 'the share coordinators of Kafka and ottla agree, also on the log of the other',
      async run() {
        const root = temporaryDir();
        const servers: Server[] = [];
        try {
          await compare(root.path, servers);
        } finally {
          for (const server of servers) await server.stop('SIGKILL');
          root.end();
        }
      },
    },
  ],
};
