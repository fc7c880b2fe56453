/** Decides which groups and topics a wait for idle covers. */
import type { IdleOptions } from '../helpers/types';

/** The characters with a meaning in a regular expression, except `*`. */
const REGEXP_SYNTAX = /[\\^$.+?()[\]{}|]/g;

export interface Scope {
  /** Ids or patterns of groups, which need not be running. Undefined means all running groups. */
  readonly groups: readonly string[] | undefined;
  /**
   * A reset only waits for work that can still produce output. That leaves out skipped records, and
   * groups that are not connected, even if they are named. A snapshot waits in the same way.
   */
  readonly isReset: boolean;
  ignoresGroup(groupId: string): boolean;
  ignoresTopic(topic: string): boolean;
}

/** The broker's values for the options of a wait. */
export interface ScopeDefaults {
  readonly groups: readonly string[] | undefined;
  readonly ignoreGroups: readonly string[];
  readonly ignoreTopics: readonly string[];
}

/**
 * Combines the options of a call with those of the broker. Both lists of ignored names apply, but
 * the `groups` of a call replace both `groups` and `ignoreGroups` of the broker.
 */
export function resolveScope(defaults: ScopeDefaults, options: IdleOptions = {}): Scope {
  const { groups, ignoreGroups = [], ignoreTopics = [] } = options;
  const groupsIgnoredByBroker = groups === undefined ? defaults.ignoreGroups : [];
  const ignoresGroup = createMatcher([...groupsIgnoredByBroker, ...ignoreGroups]);
  const namedGroups = groups ?? defaults.groups;
  return {
    groups: namedGroups?.filter((groupId) => !ignoresGroup(groupId)),
    isReset: false,
    ignoresGroup,
    ignoresTopic: createMatcher([...defaults.ignoreTopics, ...ignoreTopics]),
  };
}

/** Whether the user has turned the wait off, by leaving no group to wait for. */
export function isTurnedOff({ groups }: Scope): boolean {
  return groups?.length === 0;
}

/** Lists the entries of `groups` that are ids, and not patterns. */
export function listExactGroups({ groups = [] }: Scope): string[] {
  return groups.filter((name) => !isPattern(name));
}

export function isPattern(name: string): boolean {
  return name.includes('*');
}

/** In a pattern, `*` stands for any characters, and everything else for itself. */
export function createMatcher(patterns: readonly string[]): (name: string) => boolean {
  const expressions = patterns.map((pattern) => {
    const escapedPattern = pattern.replace(REGEXP_SYNTAX, '\\$&');
    // Several stars in a row count as one, which avoids needless backtracking.
    const source = escapedPattern.replace(/\*+/g, '.*');
    return new RegExp(`^${source}$`, 's');
  });
  return (name) => expressions.some((expression) => expression.test(name));
}
