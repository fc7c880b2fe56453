import { suggestRemedy } from '../../../src/tools/admin/denials';

test.each([
  ['literal', 'app*', null],
  ['literal', '*', "ottla acls delete User:bob read --group '*' --host '*'"],
  ['prefixed', 'app', "ottla acls delete User:bob read --group 'app*' --host '*'"],
] as const)(
  'the command that deletes a DENY for the %s name %s is %s',
  (patternType, name, command) => {
    const access = { principal: 'User:bob', operation: 'read' } as const;
    const deniedBy = { ...access, patternType, name, host: '*' };
    const remedy = suggestRemedy({ ...access, resourceType: 'group', name: 'app*', deniedBy });
    expect(remedy.command).toBe(command);
  },
);
