/** The tests that every implementation of `Network` must pass. */
import type {
  ConnectOptions,
  Link,
  LinkOwner,
  ListeningSocket,
  ListenOptions,
  Network,
} from '../../../src/platform/platform';
import { RandomStream } from '../../simulation/engine/random-stream';

export interface NetworkUnderTest {
  readonly server: Network;
  readonly client: Network;
  /** The host name or address of the server. */
  readonly host: string;
  /** Options that differ between the implementations. */
  readonly listen?: Partial<ListenOptions>;
  readonly connect?: Partial<ConnectOptions>;
  /** Waits until the condition is true. Throws if that takes too long. */
  until(condition: () => boolean): Promise<void>;
  /** Waits a little, so that an unexpected event would happen. */
  pass(): Promise<void>;
  wait<Value>(promise: Promise<Value>): Promise<Value>;
  /** The number of owners that threw an error. */
  failures(): number;
}

/** An owner that records all calls. */
export class Recorder implements LinkOwner {
  link: Link | undefined;
  received_: Buffer[] = [];
  readonly calls: string[] = [];
  error: Error | undefined;
  readonly #memory: Buffer;
  onReceived: (bytes: Buffer) => void = () => undefined;
  onEnded: () => void = () => this.link?.end();

  constructor(bufferBytes = 64 * 1024) {
    this.#memory = Buffer.alloc(bufferBytes);
  }

  opened(link: Link): void {
    this.link = link;
    this.calls.push('opened');
  }

  buffer(): Uint8Array {
    return this.#memory;
  }

  received(length: number): void {
    const bytes = Buffer.from(this.#memory.subarray(0, length));
    // Clear the buffer, so that bytes of another read would be noticed.
    this.#memory.fill(0xdb);
    this.received_.push(bytes);
    if (this.calls.at(-1) !== 'received') this.calls.push('received');
    this.onReceived(bytes);
  }

  ended(): void {
    this.calls.push('ended');
    this.onEnded();
  }

  closed(error?: Error): void {
    this.error = error;
    this.calls.push('closed');
  }

  get isClosed(): boolean {
    return this.calls.includes('closed');
  }

  get bytes(): Buffer {
    return Buffer.concat(this.received_);
  }

  get receivedBytes(): number {
    return this.received_.reduce((sum, part) => sum + part.byteLength, 0);
  }
}

const text = (value: string): Buffer => Buffer.from(value);
const codeOf = (error: Error | undefined): string | undefined =>
  (error as NodeJS.ErrnoException | undefined)?.code;

export function networkContract(name: string, make: () => NetworkUnderTest): void {
  describe(name, () => {
    let world: NetworkUnderTest;
    let listening: ListeningSocket;
    let accepted: Recorder[];
    let makeOwner: (link: Link) => Recorder;

    beforeEach(async () => {
      world = make();
      accepted = [];
      makeOwner = () => new Recorder();
      listening = await world.wait(
        world.server.listen({ host: world.host, port: 0, ...world.listen }, (link) => {
          const owner = makeOwner(link);
          owner.link = link;
          accepted.push(owner);
          return owner;
        }),
      );
    });
    afterEach(() => world.wait(listening.close()));

    const connect = (owner = new Recorder()): Recorder => {
      const target = { host: world.host, port: listening.port, ...world.connect };
      owner.link = world.client.connect(target, owner);
      return owner;
    };
    const meet = async (): Promise<{ client: Recorder; server: Recorder }> => {
      const client = connect();
      const before = accepted.length;
      await world.until(() => client.calls.includes('opened') && accepted.length > before);
      return { client, server: accepted.at(-1) as Recorder };
    };
    const hangUp = async (...owners: Recorder[]): Promise<void> => {
      for (const owner of owners) owner.link?.destroy();
      await world.until(() => owners.every((owner) => owner.isClosed));
    };

    test('transfers bytes in both directions', async () => {
      const rng = new RandomStream(1, 'bytes');
      const { client, server } = await meet();
      const sent: Record<'up' | 'down', Buffer[]> = { up: [], down: [] };
      for (let part = 0; part < 40; part += 1) {
        for (const [way, from] of [
          ['up', client],
          ['down', server],
        ] as const) {
          const bytes = rng.bytes(rng.pick([1, 100, 5000, 70_000]));
          sent[way].push(bytes);
          from.link?.write(bytes);
        }
      }
      const up = Buffer.concat(sent.up);
      const down = Buffer.concat(sent.down);
      await world.until(
        () => server.receivedBytes >= up.length && client.receivedBytes >= down.length,
      );
      expect(server.bytes.equals(up)).toBe(true);
      expect(client.bytes.equals(down)).toBe(true);
      await hangUp(client, server);
    });

    test('calls back in order when bytes were written', async () => {
      const { client, server } = await meet();
      const written: number[] = [];
      for (let part = 0; part < 5; part += 1) {
        client.link?.write(Buffer.alloc(1000, part), (error) => {
          expect(error).toBeUndefined();
          written.push(part);
        });
      }
      await world.until(() => written.length === 5);
      expect(written).toEqual([0, 1, 2, 3, 4]);
      expect(client.link?.queuedBytes).toBe(0);
      await hangUp(client, server);
    });

    test('slows the sender down while the receiver does not read', async () => {
      const { client, server } = await meet();
      server.link?.pause();
      await world.pass();
      let writtenParts = 0;
      for (let part = 0; part < 32; part += 1) {
        client.link?.write(Buffer.alloc(1024 * 1024, part), () => {
          writtenParts += 1;
        });
      }
      await world.pass();
      expect(server.receivedBytes).toBe(0);
      expect(writtenParts).toBeLessThan(32);
      expect(client.link?.queuedBytes).toBeGreaterThan(0);
      server.link?.resume();
      await world.until(() => server.receivedBytes === 32 * 1024 * 1024);
      await world.until(() => writtenParts === 32);
      expect(client.link?.queuedBytes).toBe(0);
      await hangUp(client, server);
    });

    test('stops immediately when the receiver pauses during a read', async () => {
      makeOwner = () => new Recorder(100);
      const { client, server } = await meet();
      server.onReceived = () => server.link?.pause();
      client.link?.write(Buffer.alloc(1000, 1));
      for (let reads = 1; reads <= 3; reads += 1) {
        await world.until(() => server.received_.length === reads);
        await world.pass();
        expect(server.received_.length).toBe(reads);
        server.link?.resume();
      }
      server.onReceived = () => undefined;
      server.link?.resume();
      await world.until(() => server.receivedBytes === 1000);
      await hangUp(client, server);
    });

    test('keeps the bytes of a paused link while another link reads', async () => {
      makeOwner = () => new Recorder(5000);
      const pairs = [await meet(), await meet()];
      // Many short writes, so that one read can contain several TLS records.
      const sent = pairs.map(({ client, server }, number) => {
        server.onReceived = () => server.link?.pause();
        const parts = Array.from({ length: 30 }, (_, i) => Buffer.alloc(100, number * 100 + i));
        for (const part of parts) client.link?.write(part);
        client.link?.write(Buffer.alloc(40_000, number));
        return Buffer.concat([...parts, Buffer.alloc(40_000, number)]);
      });
      await world.until(() => pairs.every(({ server }) => server.receivedBytes > 0));
      for (const [number, { client, server }] of pairs.entries()) {
        server.onReceived = () => undefined;
        server.link?.resume();
        await world.until(() => server.receivedBytes === sent[number]?.length);
        expect(Buffer.concat(server.received_).equals(sent[number] as Buffer)).toBe(true);
        await hangUp(client, server);
      }
    });

    test.each([100, 1000])(
      'reports the end after all bytes, and not during a pause (reads of %i bytes)',
      async (bufferBytes) => {
        makeOwner = () => new Recorder(bufferBytes);
        const { client, server } = await meet();
        server.onReceived = () => server.link?.pause();
        client.link?.write(Buffer.alloc(1000, 1));
        client.link?.end();
        await world.until(() => server.receivedBytes > 0);
        await world.pass();
        expect(server.calls).not.toContain('ended');
        server.onReceived = () => undefined;
        server.link?.resume();
        await world.until(() => client.isClosed && server.isClosed);
        expect(server.receivedBytes).toBe(1000);
        expect(server.calls.slice(-3)).toEqual(['received', 'ended', 'closed']);
      },
    );

    test('continues when the receiver pauses and resumes during a read', async () => {
      const { client, server } = await meet();
      server.onReceived = () => {
        server.link?.pause();
        server.link?.resume();
      };
      client.link?.write(Buffer.alloc(500_000));
      await world.until(() => server.receivedBytes === 500_000);
      await hangUp(client, server);
    });

    test('allows half-closed links, and closes the link when both sides have ended', async () => {
      const { client, server } = await meet();
      server.onEnded = () => undefined;
      client.link?.write(text('last words'));
      client.link?.end();
      await world.until(() => server.calls.includes('ended'));
      expect(server.bytes.toString()).toBe('last words');
      server.link?.write(text('answer'));
      await world.until(() => client.receivedBytes === 6);
      await world.pass();
      expect([client.isClosed, server.isClosed]).toEqual([false, false]);
      server.link?.end();
      await world.until(() => client.isClosed && server.isClosed);
      expect(client.calls).toEqual(['opened', 'received', 'ended', 'closed']);
      expect(server.calls.filter((call) => call !== 'opened')).toEqual([
        'received',
        'ended',
        'closed',
      ]);
      expect([client.error, server.error]).toEqual([undefined, undefined]);
    });

    test('makes no more calls after destroy()', async () => {
      const { client, server } = await meet();
      server.link?.write(Buffer.alloc(1000));
      await world.until(() => client.receivedBytes > 0);
      client.onReceived = () => client.link?.destroy();
      server.link?.write(Buffer.alloc(1000));
      await world.until(() => client.isClosed && server.isClosed);
      const { calls } = client;
      const count = calls.length;
      await world.pass();
      expect(calls.length).toBe(count);
      expect(calls.filter((call) => call === 'closed')).toEqual(['closed']);
      expect(server.calls.filter((call) => call === 'closed')).toEqual(['closed']);
    });

    test('fails writes after the end', async () => {
      const { client, server } = await meet();
      const outcomes: (Error | undefined)[] = [];
      client.link?.end();
      client.link?.write(text('after the end'), (error) => outcomes.push(error));
      await world.until(() => outcomes.length === 1);
      server.link?.destroy();
      server.link?.write(text('after destroying'), (error) => outcomes.push(error));
      await world.until(() => outcomes.length === 2 && server.isClosed && client.isClosed);
      expect(outcomes.every((error) => error instanceof Error)).toBe(true);
      expect(world.failures()).toBe(0);
    });

    test('closes the link if the connection is refused', async () => {
      await world.wait(listening.close());
      const client = connect();
      await world.until(() => client.isClosed);
      expect(client.calls).toEqual(['closed']);
      expect(codeOf(client.error)).toBe('ECONNREFUSED');
    });

    test('does not call the owner before connect() has returned', async () => {
      const client = new Recorder();
      world.client.connect({ host: world.host, port: listening.port, ...world.connect }, client);
      expect(client.calls).toEqual([]);
      await world.until(() => client.calls.includes('opened'));
      await hangUp(client);
    });

    test('rejects a port that is in use, until its listener is closed', async () => {
      const again = { host: world.host, port: listening.port, ...world.listen };
      const code = (): Promise<string | undefined> =>
        world.wait(
          world.server
            .listen(again, () => new Recorder())
            .then(
              async (other) => void (await other.close()),
              (error: Error) => codeOf(error),
            ),
        );
      expect(await code()).toBe('EADDRINUSE');
      const { client, server } = await meet();
      await world.wait(listening.close());
      expect(await code()).toBeUndefined();
      client.link?.write(text('links stay'));
      await world.until(() => server.receivedBytes === 10);
      await hangUp(client, server);
    });

    test('closes only the link of an owner that throws', async () => {
      const one = await meet();
      const two = await meet();
      one.server.onReceived = () => {
        throw new Error('mine');
      };
      one.client.link?.write(text('poison'));
      await world.until(() => one.client.isClosed && one.server.isClosed);
      expect(world.failures()).toBe(1);
      two.client.link?.write(text('fine'));
      await world.until(() => two.server.receivedBytes === 4);
      await hangUp(two.client, two.server);
    });

    test('closes a new link if the listener throws', async () => {
      makeOwner = () => {
        throw new Error('not taken on');
      };
      const client = connect();
      await world.until(() => client.isClosed);
      expect(world.failures()).toBe(1);
    });

    test('an owner can pause, write or destroy as soon as it gets its link', async () => {
      makeOwner = (link) => {
        link.write(text('welcome'));
        link.pause();
        return new Recorder();
      };
      const { client, server } = await meet();
      await world.until(() => client.receivedBytes === 7);
      client.link?.write(text('hello'));
      await world.pass();
      expect(server.receivedBytes).toBe(0);
      server.link?.resume();
      await world.until(() => server.receivedBytes === 5);
      makeOwner = (link) => {
        link.destroy();
        return new Recorder();
      };
      const refused = connect();
      await world.until(() => refused.isClosed && accepted.at(-1)?.isClosed === true);
      await hangUp(client, server);
    });

    test('returns the same addresses on both sides', async () => {
      const { client, server } = await meet();
      expect(client.link?.remotePort).toBe(listening.port);
      expect(server.link?.localPort).toBe(listening.port);
      expect(server.link?.remotePort).toBe(client.link?.localPort);
      expect(client.link?.remoteAddress).toBe(world.host);
      await hangUp(client, server);
    });
  });
}
