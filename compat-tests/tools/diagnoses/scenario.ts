/**
 * The type of a scenario, and helpers for scenarios. Each is about why the group `billing` receives
 * nothing from the topic `orders`, which has one partition unless the scenario says otherwise.
 */
import {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  ResourcePatternTypes,
} from 'kafkajs';
import type { Explanation, StartClusterOptions } from '../../../src';
import type { Library } from '../../testing/services/host';
import type { ConsumerSpec, Fixture } from './fixture';

type Cause = Explanation['cause'];

export interface Scenario {
  readonly name: string;
  readonly library: Library;
  /** It is slow or resembles another scenario. All others must fit into one batch of the suite. */
  readonly isLong?: true;
  /** With `brokers`, the scenario gets a cluster. */
  readonly broker?: StartClusterOptions;
  /** Resolves when the setup is complete. The symptoms may take longer to appear. */
  run(fixture: Fixture): Promise<unknown>;
  /** The cause, and a pattern for its message. A healthy scenario has none. */
  readonly expected?: readonly [cause: Cause, message: RegExp];
  /** A healthy setup can show the same symptom, so `expected` must not be called a problem. */
  readonly isOnlySymptom?: true;
  /** No broker can tell it from a healthy scenario, so `explain` may only list facts. */
  readonly isUndetectable?: true;
  /** Other causes that apply temporarily. */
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
  (options: ConsumerSpec, values?: number | readonly string[]) => async (fixture: Fixture) => {
    await fixture.write(values);
    await fixture.consume(options);
  };

/** Records keep arriving, `count` per second, and the consumer has received the first. */
export const withTraffic =
  (options: ConsumerSpec, count = 1) =>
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
