import { OperatorError } from '../../../src/base/operator-error';
import { silentLogger } from '../../../src/platform/logging/logger';
import { createAuthorizer } from '../../../src/security/authorizer/create-authorizer';
import { CLUSTER } from '../../../src/security/authorizer/operations';
import { testSettings } from '../../support/settings';

const STANDARD = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';

const create = (settings: Record<string, string>) =>
  createAuthorizer(testSettings(settings), silentLogger);

test('there is no authorizer by default', () => {
  expect(create({})).toBeUndefined();
});

test.each([
  STANDARD,
  'kafka.security.authorizer.AclAuthorizer',
  'kafka.security.auth.SimpleAclAuthorizer',
])('%s knows the super users', (name) => {
  const superUsers = 'User:admin; User:CN=node,O=Example ;';
  const authorizer = create({ 'authorizer.class.name': name, 'super.users': superUsers });
  const may = (user: string) =>
    authorizer?.isAllowed(
      { principal: { type: 'User', name: user }, clientHost: '10.0.0.1' },
      'read',
      { type: 'topic', name: 't' },
    );
  expect(may('admin')).toBe(true);
  expect(may('CN=node,O=Example')).toBe(true);
  expect(may('bob')).toBe(false);
});

test('an unknown authorizer and a wrong super user are rejected with the right value', () => {
  expect(() => create({ 'authorizer.class.name': 'com.example.Mine' })).toThrow(OperatorError);
  expect(() => create({ 'authorizer.class.name': 'com.example.Mine' })).toThrow(STANDARD);
  const wrong = { 'authorizer.class.name': STANDARD, 'super.users': 'admin' };
  expect(() => create(wrong)).toThrow('write it as User:admin');
});

test.each([
  ['ANONYMOUS', 'clusterAction', 'PLAINTEXT', 'true', true],
  ['ANONYMOUS', 'clusterAction', 'PLAINTEXT', 'false', false],
  ['ANONYMOUS', 'clusterAction', 'SSL', 'true', false],
  ['ANONYMOUS', 'clusterAction', 'SASL_PLAINTEXT', 'true', false],
  ['ANONYMOUS', 'clusterAction', 'SASL_SSL', 'true', false],
  ['ANONYMOUS', 'alter', 'PLAINTEXT', 'true', false],
  ['alice', 'clusterAction', 'PLAINTEXT', 'true', false],
] as const)(
  'before the ACLs are loaded, %s may use %s with controllers on %s and allow.everyone=%s: %s',
  (name, operation, protocol, allowsEveryone, isAllowed) => {
    const authorizer = create({
      'authorizer.class.name': STANDARD,
      'controller.listener.names': 'CONTROLLER,SECOND',
      'listener.security.protocol.map': `CONTROLLER:${protocol},SECOND:PLAINTEXT`,
      'allow.everyone.if.no.acl.found': allowsEveryone,
    });
    const client = { principal: { type: 'User', name }, clientHost: '10.0.0.1' };
    expect(authorizer?.isAllowed(client, operation, CLUSTER)).toBe(isAllowed);
  },
);
