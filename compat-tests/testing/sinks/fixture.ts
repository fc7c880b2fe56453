/** A broker and a database for one service. */
import { type RunningBroker, startBroker } from '../../../src';
import type { Postgres } from '../../support/postgres';
import type { Host, Library, Service, ServiceName } from '../services/host';
import { Database, type Table } from './database';

export const GROUP = 'wallet';
/** For ordinary waits. `checkGuarantee` keeps its own default. */
export const LONG_TIMEOUT = { timeout: 120_000 };
/** Otherwise empty fetches and internal topics would take most of the CPU. */
export const SETTINGS = { 'ottla.fetch.max.wait.ms': 500, 'offsets.topic.num.partitions': 1 };

export interface ServiceSpec {
  readonly library: Library;
  readonly name: ServiceName;
  readonly options: object;
  /** The table whose rows are its effects, by default `ledger`. */
  readonly table?: Table;
}

export class Fixture {
  private constructor(
    readonly broker: RunningBroker,
    readonly database: Database,
    private readonly spec: ServiceSpec,
  ) {}

  static async create(postgres: Postgres, spec: ServiceSpec): Promise<Fixture> {
    const database = await Database.create(postgres, spec.table ?? 'ledger');
    const broker = await startBroker({ topics: ['deposits', 'receipts'], settings: SETTINGS });
    return new Fixture(broker, database, spec);
  }

  /** NestJS adds a suffix to the name that it is given. */
  get group(): string {
    return this.spec.library === 'NestJS' ? `${GROUP}-server` : GROUP;
  }

  async startService(host: Host): Promise<Service> {
    const service = host.run(this.spec.name, {
      servers: this.broker.bootstrapServers,
      group: GROUP,
      topics: ['deposits'],
      database: this.database.url,
      ...this.spec.options,
    });
    await service.waitFor(/^started/);
    await this.broker.waitForGroup(this.group, LONG_TIMEOUT);
    return service;
  }

  readonly deposit = (id: number) =>
    this.broker.produce('deposits', [{ value: { id } }], LONG_TIMEOUT);

  async close(): Promise<void> {
    await this.broker.stop();
    await this.database.close();
  }
}
