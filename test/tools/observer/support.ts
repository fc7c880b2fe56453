/** A node with ACLs and a listener for SASL, and clients that send single requests to it. */

import { OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCES } from '../../../src/protocol/acl-codes';
import type { AnyApi, RequestDraft, ResponseOf } from '../../../src/protocol/api';
import { CreateAcls } from '../../../src/protocol/apis/create-acls';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { DescribeCluster } from '../../../src/protocol/apis/describe-cluster';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { Produce } from '../../../src/protocol/apis/produce';
import { withDefaults } from '../../../src/protocol/codec/codec';
import { errorName } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import type { Acl } from '../../../src/tools/admin/acls';
import { getObserver } from '../../../src/tools/observer/observer';
import type {
  InspectionKind,
  Query,
  QueryResult,
} from '../../../src/tools/observer/reports/inspection';
import { startSaslNode } from '../../server/support/sasl-node';

export const batchOf = (...values: string[]): Buffer =>
  buildBatch(
    values.map((value) => ({ key: null, value: Buffer.from(value), headers: [], timestamp: 1 })),
  );

/** `admin` is a super user. The topic `orders` has two partitions. */
export async function startObservedNode() {
  const started = await startSaslNode({
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
  });
  const { world, node } = started;

  /** Without a user, it connects to the listener without logins. */
  async function connect(user?: string, password = `${user}-secret`) {
    const raw = await started.connect(user === undefined ? 9092 : 9094);
    if (user !== undefined) {
      raw.handshake('PLAIN');
      raw.authenticate(`\0${user}\0${password}`);
      await world.advance(200);
      raw.responses();
    }
    const send = <A extends AnyApi>(api: A, version: number, draft: Partial<RequestDraft<A>>) =>
      raw.send(api, version, withDefaults(api.request, draft as never) as RequestDraft<A>);
    async function ask<A extends AnyApi>(
      api: A,
      version: number,
      draft: Partial<RequestDraft<A>>,
    ): Promise<ResponseOf<A>> {
      send(api, version, draft);
      await world.advance(500);
      return raw.response(api, version);
    }
    return {
      raw,
      send,
      ask,
      /** Rejects with the name of the error. */
      async inspect<Kind extends InspectionKind>(query: Query<Kind>): Promise<QueryResult<Kind>> {
        const inspection = Buffer.from(JSON.stringify(query));
        const response = await ask(DescribeCluster, 2, { inspection });
        if (response.inspection === null) throw new Error(errorName(response.errorCode));
        return JSON.parse(`${response.inspection}`);
      },
      produce: (name: string, records: Buffer, index = 0) =>
        ask(Produce, 9, {
          acks: -1,
          timeoutMs: 1000,
          topicData: [{ name, partitionData: [{ index, records }] }],
        }),
      fetch: (topic: string, partition = 0, { replicaId = -1, maxWaitMs = 0 } = {}) =>
        ask(Fetch, 12, {
          replicaId,
          maxWaitMs,
          minBytes: 1,
          topics: [
            { topic, partitions: [{ partition, fetchOffset: 0n, partitionMaxBytes: 9999 }] },
          ],
        }),
    };
  }

  const admin = await connect();
  const createTopic = (name: string, configs: { name: string; value: string }[] = []) =>
    admin.ask(CreateTopics, 5, {
      topics: [{ name, numPartitions: 2, replicationFactor: 1, assignments: [], configs }],
      timeoutMs: 1000,
    });
  const addAcl = (
    acl: Pick<Acl, 'principal' | 'operation' | 'resourceType' | 'name'> & Partial<Acl>,
  ) =>
    admin.ask(CreateAcls, 3, {
      creations: [
        {
          resourceType: RESOURCES[acl.resourceType],
          resourceName: acl.name,
          resourcePatternType: PATTERN_TYPES[acl.patternType ?? 'literal'],
          principal: acl.principal,
          host: '*',
          operation: OPERATIONS[acl.operation],
          permissionType: PERMISSIONS[acl.permission ?? 'allow'],
        },
      ],
    });
  await createTopic('orders');
  return { world, node, observer: getObserver(node), admin, connect, createTopic, addAcl };
}
