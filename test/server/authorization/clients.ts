/** Clients with chosen ACLs, which share one node. */
import type { AnyApi, ApiListener, RequestDraft, ResponseOf } from '../../../src/protocol/api';
import { CreateAcls } from '../../../src/protocol/apis/create-acls';
import { withDefaults } from '../../../src/protocol/codec/codec';
import { isPresent, type Shape } from '../../../src/protocol/schema';
import { STANDARD_AUTHORIZER } from '../../../src/security/authorizer/create-authorizer';
import type { TestWorld } from '../../support/world';
import { SaslClient, startSaslNode } from '../support/sasl-node';
import type { TestAcl } from './permissions';

const SETTINGS = {
  'authorizer.class.name': STANDARD_AUTHORIZER,
  'super.users': 'User:bob',
  'delegation.token.secret.key': 'key',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'share.coordinator.state.topic.num.partitions': '1',
};
const PORTS: Readonly<Record<ApiListener, number>> = { broker: 9094, controller: 9093 };
const RESPONSE_TIMEOUT_MS = 30_000;

type DeepPartial<Value> = Value extends Uint8Array
  ? Value
  : Value extends readonly (infer Item)[]
    ? readonly DeepPartial<Item>[]
    : Value extends object
      ? { readonly [Key in keyof Value]?: DeepPartial<Value[Key]> }
      : Value;

/** May omit any field, and may have the fields of all versions at once. */
export type Draft<A extends AnyApi> = DeepPartial<RequestDraft<A>>;

/** Removes the fields that the version does not have. */
export function forVersion(shape: Shape, version: number, draft: object): object {
  const fields = Object.entries(draft).flatMap(([name, value]) => {
    const spec = shape[name]?.spec;
    if (spec === undefined || !isPresent(spec, version)) return [];
    const element = spec.type.kind === 'array' ? spec.type.element : undefined;
    if (element?.kind !== 'struct' || value === null) return [[name, value]];
    return [[name, value.map((item: object) => forVersion(element.shape, version, item))]];
  });
  return Object.fromEntries(fields);
}

export class Client {
  constructor(
    private readonly world: TestWorld,
    readonly host: string,
    private readonly connection: SaslClient,
  ) {}

  async ask<A extends AnyApi>(
    api: A,
    draft: Draft<A>,
    version = api.servedVersions[1],
  ): Promise<ResponseOf<A>> {
    const fields = forVersion(api.request.shape, version, draft as object);
    this.connection.send(api, version, withDefaults(api.request, fields as never) as never);
    await this.#awaitResponse();
    return this.connection.response(api, version);
  }

  async logIn(user: string): Promise<void> {
    this.connection.handshake('PLAIN');
    await this.#awaitResponse();
    this.connection.authenticate(`\0${user}\0${user}-secret`);
    await this.#awaitResponse();
    this.connection.responses();
  }

  #awaitResponse(): Promise<void> {
    const { connection } = this;
    const { simulation } = this.world;
    const { arrivals } = connection;
    const hasArrived = () => connection.arrivals > arrivals && !connection.isInFrame;
    return simulation.run(simulation.nowMs + RESPONSE_TIMEOUT_MS, hasArrived);
  }
}

/** Each set of ACLs applies to a host of its own, so no test has to delete ACLs. */
export async function startClients() {
  const { world, node, linesAbout } = await startSaslNode(SETTINGS);
  const connect = async (host: string, listener: ApiListener, user: string) => {
    const connection = new SaslClient(world.machine(host).network, 'one', PORTS[listener]);
    const client = new Client(world, host, connection);
    if (listener === 'broker') await client.logIn(user);
    return client;
  };
  const admin = await connect('admin', 'broker', 'bob');
  const clients = new Map<string, Client>();

  /** The user is alice on the broker's listener, and anonymous on the controller's. */
  async function clientWith(acls: readonly TestAcl[], listener: ApiListener): Promise<Client> {
    const key = JSON.stringify([acls, listener]);
    const known = clients.get(key);
    if (known !== undefined) return known;
    const host = `client-${clients.size}`;
    const creations = acls.map((acl) => ({ ...acl, host }));
    const { results } = await admin.ask(CreateAcls, { creations });
    expect(results.filter(({ errorCode }) => errorCode !== 0)).toEqual([]);
    const client = await connect(host, listener, 'alice');
    clients.set(key, client);
    return client;
  }

  return { world, node, linesAbout, admin, clientWith };
}

export type Clients = Awaited<ReturnType<typeof startClients>>;
