import { parseAclLines } from '../../../src/broker/plan/acl-lines';
import { OPERATIONS, PATTERN_TYPES, RESOURCES } from '../../../src/protocol/acl-codes';

const parse = (line: string) => parseAclLines([line], ['billing', 'shop']);

test.each([
  ['billing read,write topic orders', ['read', 'write'], 'topic', 'orders', 'literal'],
  [' billing  read, delete\tgroup app-* ', ['read', 'delete'], 'group', 'app-', 'prefixed'],
  ['billing all transactional-id *', ['all'], 'transactionalId', '*', 'literal'],
  ['billing describe-configs cluster', ['describeConfigs'], 'cluster', 'kafka-cluster', 'literal'],
  ['billing ALTER_CONFIGS Topic Orders', ['alterConfigs'], 'topic', 'Orders', 'literal'],
] as const)("'%s' grants %j", (line, operations, type, resourceName, patternType) => {
  expect(parse(line)).toEqual(
    operations.map((operation) => ({
      principal: 'User:billing',
      operation: OPERATIONS[operation],
      resourceType: RESOURCES[type],
      resourceName,
      resourcePatternType: PATTERN_TYPES[patternType],
    })),
  );
});

test('the user * stands for all users', () => {
  expect(parse('* read topic orders')).toMatchObject([{ principal: 'User:*' }]);
});

test.each([
  ['', 'write USER OPERATIONS RESOURCE-TYPE [NAME]'],
  ['billing read topic orders invoices', 'with one resource'],
  ['biling read topic orders', 'Add it to users, or use one of: billing, shop'],
  ['billing raed topic orders', "'raed' is not an operation on a topic. Use one of: read, write"],
  ['billing write group billing', "'write' is not an operation on a group"],
  ['billing read queue orders', 'Use one of: topic, group, transactional-id, cluster'],
  ['billing read topic', 'add the name of the topic'],
  ['billing describe cluster production', "Remove 'production'"],
  ['billing read topic orders,invoices', 'one line for each resource'],
  ['billing read group *-billing', 'only at the end'],
  ['billing read topic orders:3', 'letters, digits'],
])("the error for '%s' names the line and the fix", (line, fix) => {
  expect(() => parse(line)).toThrow(`'${line}'`);
  expect(() => parse(line)).toThrow(fix);
});
