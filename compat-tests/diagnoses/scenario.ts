/**
 * A row of the table, and what several rows need. The question is always why the group `billing`
 * gets nothing from the topic `orders`, which has one partition unless the row says otherwise.
 */
import {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  ResourcePatternTypes,
} from 'kafkajs';
import type { Explanation, StartClusterOptions } from '../../src';
import type { ConsumerOptions, Fixture, Library } from './fixture';

type Cause = Explanation['cause'];

export interface Scenario {
  readonly name: string;
  readonly library: Library;
  /** It is slow or resembles another scenario. All others must fit into one batch of the suite. */
  readonly isLong?: true;
  /** With `brokers`, it is a cluster. */
  readonly broker?: StartClusterOptions;
  /** When it resolves, the scenario is complete, but its symptoms may still be developing. */
  run(fixture: Fixture): Promise<unknown>;
  /** The cause and its sentence. A healthy scenario has none. */
  readonly expected?: readonly [cause: Cause, sentence: RegExp];
  /** No broker can tell it from a healthy scenario, so the facts are the best answer. */
  readonly isUndetectable?: true;
  /** Other causes that are true for a while. */
  readonly transientCauses?: readonly Cause[];
}

export const JS = 'kafkajs';
export const PYTHON = 'confluent-kafka';

export const TWO_PARTITIONS = { topics: ['orders:2'] };
export const NO_NEW_TOPICS = { settings: { 'auto.create.topics.enable': false } };
export const USERS = { admin: 'admin-secret', bob: 'bob-secret' };
export const WITH_ACLS = {
  users: USERS,
  settings: {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:admin',
  },
};
export const login = (username: keyof typeof USERS, password = USERS[username]) => ({
  settings: { sasl: { mechanism: 'plain', username, password } },
});
export const ordersWith = (settings: Record<string, string | number>) => ({
  topics: [{ topic: 'orders', settings }],
});
export const POISONED = ['order', 'order', 'poison', 'order'];

/** The topic has records before the consumer starts. */
export const withBacklog =
  (options: ConsumerOptions, values?: number | readonly string[]) => async (fixture: Fixture) => {
    await fixture.write(values);
    await fixture.consume(options);
  };

/** Records keep arriving, `count` in each second, and the consumer has received the first. */
export const withTraffic =
  (options: ConsumerOptions, count = 1) =>
  async (fixture: Fixture) => {
    fixture.repeat(1000, () => fixture.write(count));
    await fixture.consume(options, 'received');
  };

export function allowBob(
  fixture: Fixture,
  type: 'TOPIC' | 'GROUP',
  operation: 'READ' | 'DESCRIBE',
) {
  const acl = {
    resourceType: AclResourceTypes[type],
    resourceName: type === 'TOPIC' ? 'orders' : 'billing',
    resourcePatternType: ResourcePatternTypes.LITERAL,
    principal: 'User:bob',
    host: '*',
    operation: AclOperationTypes[operation],
    permissionType: AclPermissionTypes.ALLOW,
  };
  return fixture.admin((admin) => admin.createAcls({ acl: [acl] }));
}

export const setOffset = (fixture: Fixture, offset: number) =>
  fixture.admin((admin) => {
    const partitions = [{ partition: 0, offset: `${offset}` }];
    return admin.setOffsets({ groupId: 'billing', topic: 'orders', partitions });
  });
