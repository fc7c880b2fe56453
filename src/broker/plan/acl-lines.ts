/** Parses the option `acls`. Each line has the form `USER OPERATIONS RESOURCE-TYPE [NAME]`. */
import { toKebabCase } from '../../base/kebab-case';
import { OperatorError } from '../../base/operator-error';
import { topicNameError } from '../../controller/topic-names';
import {
  CLUSTER_NAME,
  OPERATIONS,
  PATTERN_TYPES,
  RESOURCES,
  WILDCARD,
} from '../../protocol/acl-codes';
import { SUPPORTED_OPERATIONS } from '../../security/authorizer/operations';

/** An ACL that allows one operation from any host. The fields are those of CreateAcls. */
export interface Grant {
  readonly principal: string;
  readonly operation: number;
  readonly resourceType: number;
  readonly resourceName: string;
  readonly resourcePatternType: number;
}

const RESOURCE_TYPES = ['topic', 'group', 'transactionalId', 'cluster'] as const;
type ResourceType = (typeof RESOURCE_TYPES)[number];

/** `users` are those who can log in. Throws an OperatorError that names the line and the fix. */
export function parseAclLines(lines: readonly string[], users: readonly string[]): Grant[] {
  // Without logins, the authorizer could not tell the clients from the nodes of a cluster.
  if (users.length === 0) {
    throw new OperatorError(
      'The option acls needs the option users: add the user as which your service logs in.',
    );
  }
  return lines.flatMap((line) => parseLine(line, users));
}

function parseLine(line: string, users: readonly string[]): Grant[] {
  const words = line.trim().replace(/,\s+/g, ',').split(/\s+/);
  const [user = '', operationList = '', typeWord = '', name] = words;
  if (words.length < 3 || words.length > 4) {
    throw createLineError(
      line,
      'write USER OPERATIONS RESOURCE-TYPE [NAME] with one resource, as in ' +
        "'billing read,write topic orders'",
    );
  }
  if (user !== WILDCARD && !users.includes(user)) {
    throw createLineError(
      line,
      `'${user}' is not a user. Add it to users, or use ${formatNames(users)}`,
    );
  }
  const type = parseKeyword(line, typeWord, RESOURCE_TYPES, 'a resource type');
  const pattern = parsePattern(line, type, name);
  const supported = [...SUPPORTED_OPERATIONS[type], 'all' as const];
  const description = `an operation on a ${toKebabCase(type)}`;
  return operationList.split(',').map((word) => ({
    principal: `User:${user}`,
    operation: OPERATIONS[parseKeyword(line, word, supported, description)],
    resourceType: RESOURCES[type],
    ...pattern,
  }));
}

/** Also accepts the spellings of Kafka's tools, such as `DescribeConfigs` or `DESCRIBE_CONFIGS`. */
function parseKeyword<Keyword extends string>(
  line: string,
  word: string,
  keywords: readonly Keyword[],
  description: string,
): Keyword {
  const letters = word.replace(/[-_]/g, '').toLowerCase();
  const keyword = keywords.find((candidate) => candidate.toLowerCase() === letters);
  if (keyword !== undefined) return keyword;
  const choices = formatNames(keywords.map(toKebabCase));
  throw createLineError(line, `'${word}' is not ${description}. Use ${choices}`);
}

function parsePattern(line: string, type: ResourceType, name: string | undefined) {
  const { literal, prefixed } = PATTERN_TYPES;
  if (type === 'cluster') {
    if (name !== undefined && name !== CLUSTER_NAME) {
      throw createLineError(line, `the cluster needs no name. Remove '${name}'`);
    }
    return { resourceName: CLUSTER_NAME, resourcePatternType: literal };
  }
  if (name === undefined) {
    throw createLineError(line, `add the name of the ${toKebabCase(type)}, or * for all`);
  }
  if (name === WILDCARD) return { resourceName: name, resourcePatternType: literal };
  const isPrefix = name.endsWith('*');
  const resourceName = isPrefix ? name.slice(0, -1) : name;
  // Kafka accepts these names, but the ACL would not match what its author meant.
  if (resourceName.includes(',')) throw createLineError(line, 'write one line for each resource');
  if (resourceName.includes('*')) throw createLineError(line, 'use * only at the end of the name');
  if (type === 'topic' && topicNameError(resourceName) !== undefined) {
    throw createLineError(
      line,
      'the name of a topic has up to 249 letters, digits and . _ - signs',
    );
  }
  return { resourceName, resourcePatternType: isPrefix ? prefixed : literal };
}

const formatNames = (names: readonly string[]): string => `one of: ${names.join(', ')}`;

const createLineError = (line: string, fix: string): OperatorError =>
  new OperatorError(`The line '${line}' of acls is invalid: ${fix}.`);
