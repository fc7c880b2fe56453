/**
 * A case is a kind of request, with the declared rules that apply to it. The request names a secret
 * resource, and if possible an open one too. A case runs on each listener, in the first version,
 * the last, and the last without topic ids:
 *
 * - with only the ACLs that its rules name, and must then reach both resources;
 * - for each rule, with all ACLs except that one on the secret resource. It must then get the
 *   declared error, and reach only what the case lists for the rule.
 *
 * A request reaches a resource if it changes it, or if the response has data about it.
 */
import type { AnyApi, ApiListener, ResponseOf, Versions } from '../../../src/protocol/api';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import type { AclResourceType } from '../../../src/security/authorizer/operations';
import type { Services } from '../../../src/server/services';
import type { Client, Clients, Draft } from './clients';

export type Access = 'secret' | 'open';
export type Reached = readonly Access[];

export const BOTH: Reached = ['secret', 'open'];
export const OPEN: Reached = ['open'];
export const NONE: Reached = [];

/** For a request that succeeds or fails as a whole. */
export const bothIf = (hasSucceeded: boolean): Reached => (hasSucceeded ? BOTH : NONE);

export interface Case<A extends AnyApi = AnyApi> {
  readonly api: A;
  /** Tells the cases of an API apart. */
  readonly title?: string;
  /** By the text of each rule: what the request still reaches without that ACL. */
  readonly rules: Readonly<Record<string, Reached>>;
  /** A rule that the request must satisfy too, and that another case tests. */
  readonly alsoNeeds?: string;
  /** A rule whose declared error this request does not get, because it names no resource. */
  readonly omitsSilently?: string;
  /** A rule whose ACLs the denied client lacks too, because they would replace the tested one. */
  readonly alsoDenied?: string;
  /** Default: all that are served. */
  readonly versions?: Versions;
  /** Default: all that serve the API. */
  readonly listener?: ApiListener;
  /** Returns undefined if only the error codes show whether the request was allowed. */
  run(scene: Scene, ask: Ask<A>): Promise<Reached | undefined>;
}

/** Sends a request as the tested client. */
export type Ask<A extends AnyApi> = (draft: Draft<A>) => Promise<ResponseOf<A>>;

/** Infers the types of the requests and responses from the API. */
export const caseOf = <A extends AnyApi>(api: A, rest: Omit<Case<A>, 'api'>): Case =>
  ({ api, ...rest }) as unknown as Case;

/** A version number that stands for the latest served one. */
export const LATEST = Number.POSITIVE_INFINITY;

export const textOf = (value: unknown): string =>
  JSON.stringify(value, (_key, part) => (typeof part === 'bigint' ? `${part}` : part));

let scenes = 0;

/** What one run of a case works with. */
export class Scene {
  /** Differs in each run. */
  readonly id = ++scenes;
  readonly admin: Client;
  readonly services: Services;

  constructor(
    private readonly clients: Clients,
    readonly version: number,
  ) {
    this.admin = clients.admin;
    this.services = clients.node.services;
  }

  /** The name of a resource that only this run uses. */
  name(type: AclResourceType, access: Access = 'secret'): string {
    return `${type}-${access}-${this.id}`;
  }

  /** The secret name first, so that a handler that stops at a denial misses the open one. */
  names(type: AclResourceType): string[] {
    return BOTH.map((access) => this.name(type, access));
  }

  /** The two topics that all runs share, with `fields` and each field that can name a topic. */
  topics<Fields extends object>(fields: Fields | ((topic: string) => Fields)) {
    return TOPICS.map((name) => ({
      name,
      topic: name,
      topicName: name,
      topicId: this.idOf(name),
      ...(typeof fields === 'function' ? (fields(name) as Fields) : fields),
    }));
  }

  idOf(topic: string): string {
    return this.services.image().topicByName(topic)?.id ?? `no topic ${topic}`;
  }

  hasTopic(name: string): boolean {
    return this.services.image().topicByName(name) !== undefined;
  }

  async createTopics(names: readonly string[]): Promise<void> {
    const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }));
    await this.admin.ask(CreateTopics, { topics, timeoutMs: 1000 });
  }

  logOf(topic: string) {
    const log = this.services.replicas.get(topic, 0)?.log;
    if (log === undefined) throw new Error(`${topic} has no log`);
    return log;
  }

  /** The resources whose name or topic id occurs anywhere in a value. */
  mentioned(type: AclResourceType, value: unknown): Reached {
    const text = textOf(value);
    const hasId = (name: string) => type === 'topic' && text.includes(this.idOf(name));
    return BOTH.filter((access) => text.includes(`${type}-${access}`) || hasId(`topic-${access}`));
  }

  /** The resources of this run for which the condition holds. */
  where(type: AclResourceType, holds: (name: string) => boolean): Reached {
    return BOTH.filter((access) => holds(this.name(type, access)));
  }

  /** The shared topics in whose logs the action writes or deletes records. */
  async changedLogs(action: () => Promise<unknown>): Promise<Reached> {
    const offsetsOf = (topic: string) => {
      const { startOffset, endOffset } = this.logOf(topic);
      return `${startOffset} ${endOffset}`;
    };
    const before = TOPICS.map(offsetsOf);
    await action();
    return this.mentioned(
      'topic',
      TOPICS.filter((topic, index) => offsetsOf(topic) !== before[index]),
    );
  }

  /** Lets the node finish what it does after a response, for example write transaction markers. */
  settle(): Promise<void> {
    return this.clients.world.advance(20);
  }
}

export const TOPICS = BOTH.map((access) => `topic-${access}`);
