/** ACLs in a cluster of several nodes. */

import { ZERO_UUID } from '../../src/base/ids';
import { OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCES } from '../../src/protocol/acl-codes';
import { CreateAcls } from '../../src/protocol/apis/create-acls';
import { Metadata } from '../../src/protocol/apis/metadata';
import { errorName } from '../../src/protocol/errors';
import { createTopics } from '../../src/testing/embed/topics';
import { BrokerCluster } from '../support/broker-cluster';

const AUTHORIZER = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
};

test('an ACL is in force on every broker when CreateAcls returns', async () => {
  const cluster = await BrokerCluster.start({
    roles: ['broker,controller', 'broker', 'broker'],
    settings: { ...AUTHORIZER, 'allow.everyone.if.no.acl.found': 'true' },
  });
  for (const id of cluster.ids) {
    const name = `topic-${id}`;
    await cluster.outcome(createTopics(cluster.broker(id), [name]));
    // From now on, only alice may use the topic.
    const acl = {
      resourceType: RESOURCES.topic,
      resourceName: name,
      resourcePatternType: PATTERN_TYPES.literal,
      principal: 'User:alice',
      host: '*',
      operation: OPERATIONS.all,
      permissionType: PERMISSIONS.allow,
    };
    await cluster.ask(id, CreateAcls, { creations: [acl] });
    for (const other of cluster.ids) {
      const { topics } = await cluster.ask(other, Metadata, {
        topics: [{ name, topicId: ZERO_UUID }],
      });
      expect(errorName(topics[0]?.errorCode ?? 0)).toBe('TOPIC_AUTHORIZATION_FAILED');
    }
  }
});

test('nodes that are not super users do not start, and say what to do', async () => {
  const started = BrokerCluster.start({
    roles: ['broker,controller', 'broker'],
    settings: AUTHORIZER,
  });
  await expect(started).rejects.toThrow('add the user with which it connects to super.users');
});
