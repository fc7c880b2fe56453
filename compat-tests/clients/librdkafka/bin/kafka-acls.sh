#!/usr/bin/env node
/** Adds or removes an ACL of a topic. librdkafka's tests run Kafka's tool of this name. */
const {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  Kafka,
  ResourcePatternTypes,
} = require('kafkajs');
const { parseArgs } = require('node:util');

const { values } = parseArgs({
  options: {
    'bootstrap-server': { type: 'string' },
    add: { type: 'boolean' },
    remove: { type: 'boolean' },
    force: { type: 'boolean' },
    'allow-principal': { type: 'string' },
    'deny-principal': { type: 'string' },
    'allow-host': { type: 'string' },
    'deny-host': { type: 'string' },
    operation: { type: 'string' },
    topic: { type: 'string' },
  },
});
void main();

async function main() {
  const isAllowed = values['allow-principal'] !== undefined;
  const acl = {
    resourceType: AclResourceTypes.TOPIC,
    resourceName: values.topic,
    resourcePatternType: ResourcePatternTypes.LITERAL,
    principal: values[isAllowed ? 'allow-principal' : 'deny-principal'],
    host: values[isAllowed ? 'allow-host' : 'deny-host'],
    operation: AclOperationTypes[values.operation.toUpperCase()],
    permissionType: AclPermissionTypes[isAllowed ? 'ALLOW' : 'DENY'],
  };
  const admin = new Kafka({ brokers: values['bootstrap-server'].split(',') }).admin();
  await admin.connect();
  if (values.remove) await admin.deleteAcls({ filters: [acl] });
  else await admin.createAcls({ acl: [acl] });
  await admin.disconnect();
}
