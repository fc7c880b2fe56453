import { connect } from 'node:net';
import { nodePlatform } from '../../../../src/platform/node';
import type { Link, Platform } from '../../../../src/platform/platform';
import { NetworkPartitions } from '../../../../src/testing/embed/network-partitions';
import { createProcessPlatform } from '../../../../src/testing/embed/process/platform';
import { VirtualProcess } from '../../../../src/testing/embed/process/virtual-process';
import { eventually } from '../../../support/eventually';
import { TestWorld } from '../../../support/world';

/** Two nodes in one process. The test controls the time. */
class Nodes {
  readonly world = new TestWorld();
  readonly faults = new NetworkPartitions();
  readonly machine = this.world.machine('here');
  readonly lives = [
    new VirtualProcess(this.machine.clock),
    new VirtualProcess(this.machine.clock),
  ] as const;
  readonly one = this.#node(0);
  readonly other = this.#node(1);
  /** What the listening node has received. */
  received = '';
  /** The nodes that have seen the end of the connection. */
  readonly closed: string[] = [];

  #node(index: 0 | 1): Platform {
    return createProcessPlatform(this.machine, this.lives[index], index + 1, this.faults);
  }

  /** Connects the first node to the second. */
  async connect(): Promise<Link> {
    const into = Buffer.alloc(100);
    this.faults.addPort(2, 4000);
    await this.world.outcome(
      this.other.network.listen({ host: 'localhost', port: 4000 }, () => ({
        buffer: () => into,
        received: (length) => {
          this.received += into.toString('utf8', 0, length);
        },
        ended: () => void this.closed.push('other'),
        closed: () => undefined,
      })),
    );
    const link = this.one.network.connect(
      { host: 'localhost', port: 4000 },
      {
        buffer: () => Buffer.alloc(100),
        received: () => undefined,
        ended: () => undefined,
        closed: () => void this.closed.push('one'),
      },
    );
    await this.world.advance(10);
    return link;
  }
}

describe('a paused process', () => {
  test('has a stopped clock, and its timers do not fire', async () => {
    const { world, one, lives } = new Nodes();
    const fired: number[] = [];
    const gaps: number[] = [];
    one.clock.onGap((gapMs) => void gaps.push(gapMs));
    const startMs = one.clock.monotonicMs();
    one.clock.setTimer(1_000, () => void fired.push(world.simulation.nowMs));
    await world.advance(500);
    lives[0].pause();
    await world.advance(5_000);
    expect(one.clock.monotonicMs() - startMs).toBe(500);
    lives[0].resume();
    await world.advance(0);
    // A gap that is as short as on a busy machine still counts as elapsed time.
    expect(one.clock.monotonicMs() - startMs).toBe(750);
    expect(gaps).toEqual([5_000]);
    expect(fired).toEqual([]);
    await world.advance(1_000);
    expect(fired[0]).toBeGreaterThanOrEqual(5_750);
    expect(fired[0]).toBeLessThan(5_800);
  });

  test('receives every byte of a real connection that was opened during the pause', async () => {
    const real = nodePlatform({ keepsProcessAlive: false });
    const life = new VirtualProcess(real.clock);
    const listen = real.network.listen.bind(real.network);
    jest.spyOn(real.network, 'listen').mockImplementation((options, accept) =>
      listen(options, (link) => {
        setImmediate(() => life.resume());
        return accept(link);
      }),
    );
    const { network } = createProcessPlatform(real, life, 1, new NetworkPartitions());
    const into = Buffer.alloc(100, '?');
    let received = '';
    const { host, port } = await network.listen({ host: '127.0.0.1', port: 0 }, () => ({
      buffer: () => into,
      received: (length) => {
        received += into.toString('utf8', 0, length);
      },
      ended: () => undefined,
      closed: () => undefined,
    }));
    life.pause();
    connect(port, host).end('hello');
    await eventually(async () => received.length === 5);
    life.kill();
    expect(received).toBe('hello');
  });

  test('gets the error of an offloaded task only when it continues', async () => {
    const { world, machine, one, lives } = new Nodes();
    jest.spyOn(machine.offload, 'run').mockRejectedValue(new Error('the task failed'));
    const onError = jest.fn();
    one.offload.run({} as never, {} as never).catch(onError);
    lives[0].pause();
    await world.advance(100);
    expect(onError).not.toHaveBeenCalled();
    lives[0].resume();
    await world.advance(100);
    expect(onError).toHaveBeenCalled();
  });

  test('receives what was sent to it when it continues', async () => {
    const nodes = new Nodes();
    const link = await nodes.connect();
    nodes.lives[1].pause();
    link.write(Buffer.from('hello'));
    await nodes.world.advance(1_000);
    expect(nodes.received).toBe('');
    nodes.lives[1].resume();
    await nodes.world.advance(100);
    expect(nodes.received).toBe('hello');
  });
});

describe('a killed process', () => {
  test('does nothing more, and its connections are closed', async () => {
    const nodes = new Nodes();
    await nodes.connect();
    let hasFired = false;
    nodes.one.clock.setTimer(10, () => {
      hasFired = true;
    });
    nodes.lives[0].kill();
    await nodes.world.advance(1_000);
    expect(hasFired).toBe(false);
    expect(nodes.closed).toEqual(['other']);
  });

  test('opens no new connection', async () => {
    const nodes = new Nodes();
    nodes.lives[0].kill();
    const link = await nodes.connect();
    link.write(Buffer.from('hello'));
    await nodes.world.advance(100);
    expect(nodes.received).toBe('');
  });

  test('leaves no timer on the clock of the machine, which would keep it in memory', async () => {
    const { world, machine, one, lives } = new Nodes();
    const due = jest.fn();
    const setTimer = machine.clock.setTimer.bind(machine.clock);
    jest.spyOn(machine.clock, 'setTimer').mockImplementation((delayMs) => setTimer(delayMs, due));
    one.clock.setTimer(10, () => undefined);
    lives[0].kill();
    one.clock.setTimer(10, () => undefined);
    await world.advance(1_000);
    expect(due).not.toHaveBeenCalled();
  });

  test('writes nothing more, and the next process can lock its directory', async () => {
    const { world, one, other, lives } = new Nodes();
    one.disk.makeDir('/data');
    const lock = one.disk.lock('/data/.lock');
    expect(lock).toBeDefined();
    expect(other.disk.lock('/data/.lock')).toBeUndefined();
    const file = one.disk.open('/data/file', 'create');
    file.write([Buffer.from('kept')], 0);
    lives[0].kill();
    expect(() => file.write([Buffer.from('lost')], 0)).toThrow('the node was killed');
    let isFenced = false;
    void file.sync().then(() => {
      isFenced = true;
    });
    await world.advance(100);
    expect(isFenced).toBe(false);
    expect(other.disk.readFile('/data/file').toString()).toBe('kept');
    expect(other.disk.lock('/data/.lock')).toBeDefined();
  });
});

describe('disconnected nodes', () => {
  test('receive everything in order after they are reconnected', async () => {
    const nodes = new Nodes();
    const link = await nodes.connect();
    link.write(Buffer.from('a'));
    await nodes.world.advance(10);
    nodes.faults.separate(1, 2);
    link.write(Buffer.from('b'));
    link.write(Buffer.from('c'));
    await nodes.world.advance(10_000);
    expect(nodes.received).toBe('a');
    nodes.faults.heal(1, 2);
    await nodes.world.advance(10);
    expect(nodes.received).toBe('abc');
    expect(nodes.closed).toEqual([]);
  });

  test('see closed connections only after they are reconnected', async () => {
    const nodes = new Nodes();
    const link = await nodes.connect();
    nodes.faults.separate(1, 2);
    link.destroy();
    await nodes.world.advance(1_000);
    expect(nodes.closed).toEqual(['one']);
    nodes.faults.heal(1, 2);
    await nodes.world.advance(10);
    expect(nodes.closed).toEqual(['one', 'other']);
  });

  test('keep a reset until they are reconnected', async () => {
    const nodes = new Nodes();
    const connectBase = jest.spyOn(nodes.machine.network, 'connect');
    const link = await nodes.connect();
    const destroyBase = jest.spyOn(connectBase.mock.results[0]?.value, 'destroy');
    nodes.faults.separate(1, 2);
    link.destroy('reset');
    nodes.faults.heal(1, 2);
    expect(destroyBase).toHaveBeenCalledWith('reset');
  });

  test('can connect only after they are reconnected', async () => {
    const nodes = new Nodes();
    await nodes.connect();
    nodes.faults.separate(1, 2);
    let isOpen = false;
    nodes.one.network.connect(
      { host: 'localhost', port: 4000 },
      {
        opened: () => {
          isOpen = true;
        },
        buffer: () => Buffer.alloc(1),
        received: () => undefined,
        ended: () => undefined,
        closed: () => undefined,
      },
    );
    await nodes.world.advance(1_000);
    expect(isOpen).toBe(false);
    nodes.faults.heal(1, 2);
    await nodes.world.advance(100);
    expect(isOpen).toBe(true);
  });
});
