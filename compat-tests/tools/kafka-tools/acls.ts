/** The rows for `kafka-acls`. */
import { fails, type Row, type Scenario } from './compare';

const A = 'kafka-acls $B';

/** The original's order depends on the addresses of objects in memory. */
const unordered = (line: string): Row => ({ line: `${A} ${line}`, isUnordered: true });

/** The reason is in other words, and the original adds a stack trace on standard output. */
const refused = (line: string): Row => ({
  ...fails(`${A} ${line}`),
  varies: /(?<=ACL command: ).+/gs,
});

/** Masks the words of the question but not its ACLs, and why no answer can be read. */
const unconfirmed = (line: string): Row => ({
  ...fails(`${A} ${line}`),
  varies: /^[^`\n]+|(?<=\)\n)[^`\n]+(?=`)|(?<=`)[^`\n]*(?=\(y\/n\))|(?<=ACL command: ).+/gs,
});

export const ACLS: readonly Scenario[] = [
  {
    name: 'kafka-acls adds, lists and removes ACLs as the original does',
    isLong: true,
    settings: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
    },
    steps: [
      `${A} --list`,
      `${A} --add --allow-principal User:$WHO --topic $WHO`,
      `${A} --add --allow-principal User:$WHO --topic $WHO --operation all`,
      `${A} --list --topic $WHO`,
      unordered(
        '--add --allow-principal User:$WHO --allow-principal User:$WHO2 ' +
          '--deny-principal User:$WHO3 --operation Read ' +
          '--allow-host 10.0.0.1 --allow-host 10.0.0.2 --operation DESCRIBECONFIGS ' +
          '--topic $WHO- --group $WHO- --resource-pattern-type Prefixed',
      ),
      unordered(
        '--add --allow-principal User:$WHO --producer --idempotent --consumer --topic $WHO-1 ' +
          '--group $WHO --transactional-id $WHO',
      ),
      `${A} --add --allow-principal User:$WHO --cluster --operation ClusterAction`,
      `${A} --add --allow-principal User:$WHO --user-principal User:x --operation CreateTokens`,
      `${A} --add --allow-principal User:$WHO --delegation-token * --operation Describe`,
      unordered('--list'),
      unordered('--list --topic $WHO-1 --resource-pattern-type match'),
      unordered('--list --topic $WHO- --resource-pattern-type any'),
      unordered('--list --principal User:$WHO3 --principal User:nobody'),
      `${A} --remove --force --allow-principal User:$WHO --consumer --topic $WHO-1 --group $WHO`,
      `${A} --remove --force --topic $WHO- --resource-pattern-type prefixed`,
      `${A} --remove --force --allow-principal User:$WHO --cluster --operation IdempotentWrite`,
      unordered('--list --principal User:$WHO'),
      unconfirmed('--remove --allow-principal User:$WHO --topic $WHO'),
      unconfirmed('--remove --topic $WHO'),
      `${A} --list --topic $WHO`,
      refused('--add --allow-principal alice --topic a'),
      fails(`${A} --list --add`),
      fails(`${A} --add --allow-principal User:a --consumer --topic a`),
      fails(`${A} --add --allow-principal User:a --producer --topic a --operation Read`),
      refused('--list --topic a --resource-pattern-type unknown'),
    ],
  },
];
