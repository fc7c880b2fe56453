/** Volumes that another image has written. The image suite runs the commands as other users. */
import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { ensureUsableDirs, formatChownCommand } from '../../../src/cli/container/existing-data';
import { nodePlatform } from '../../../src/platform/node';
import { skipOnWindows } from '../../support/skip';
import { Sandbox } from '../command';

const ID = '0123456789ab';
const mountsWith = (source: string) =>
  new Map([
    ['/etc/hostname', `/var/lib/docker/containers/${ID}cdef/hostname`],
    [place.dir, source],
  ]);
const NOT_SERVED = 'the topics of a broker with ZooKeeper are not served';
const user = process.getuid?.();

let place: Sandbox;
let events: string[];
beforeEach(() => {
  [place, events] = [new Sandbox(), []];
});
afterEach(() => place.end());

/** What Kafka 2.8.1 leaves. */
function oldData(dir: string, ...partitions: string[]): void {
  for (const name of ['.', ...partitions]) {
    mkdirSync(place.path(`${dir}/${name}`), { recursive: true });
  }
  place.write(`${dir}/meta.properties`, '#\ncluster.id=a\nversion=0\nbroker.id=1\n');
  place.write(`${dir}/replication-offset-checkpoint`, '0\n0\n');
}

function usable(...dirs: string[]): string[] {
  const { log } = nodePlatform({ level: 'warn', write: (_, event) => events.push(event) });
  return ensureUsableDirs(
    dirs.map((dir) => place.path(dir)),
    log,
    mountsWith('/var/lib/docker/volumes/shop_data/_data'),
  );
}

skipOnWindows('volumes have POSIX paths and user ids').describe('in a volume', () => {
  test('of a broker with ZooKeeper that had no topic, the node starts beside its files', () => {
    oldData('data', '__consumer_offsets-0');
    expect(usable('data')).toEqual([place.path('data/ottla')]);
    expect(existsSync(place.path('data/meta.properties'))).toBe(true);
    expect(events).toEqual([]);
  });

  test.each([
    ['data', 'data', 'data/ottla'],
    ['kafka/kafka-logs-3f2a9c', 'kafka/kafka-logs-1', 'kafka/kafka-logs-1'],
  ])('with topics in %s, it starts only after the command, and warns', (old, given, own) => {
    oldData(old, 'orders-0');
    const run = `docker run --rm -u 0 -v shop_data:${place.dir} debian`;
    expect(() => usable(given)).toThrow(`\n  ${run} install -d -o ${user} ${place.path(own)}`);
    expect(existsSync(place.path(own))).toBe(false);
    mkdirSync(place.path(own));
    expect(usable(given)).toEqual([place.path(own)]);
    expect(events).toEqual([NOT_SERVED]);
    expect(readdirSync(place.path(old))).toContain('orders-0');
  });

  test('one command solves it for all directories', () => {
    oldData('a', 'orders-0');
    oldData('b', 'orders-1');
    expect(() => usable('a', 'b')).toThrow(`${place.path('a/ottla')} ${place.path('b/ottla')}`);
  });

  test('the node keeps its directory when the old files are deleted', () => {
    oldData('data', 'ottla');
    place.write('data/ottla/meta.properties', 'version=1');
    rmSync(place.path('data/meta.properties'));
    expect(usable('data')).toEqual([place.path('data/ottla')]);
  });

  test('that is a directory of the host, the command finds it through the container', () => {
    expect(formatChownCommand([place.dir], mountsWith('/home/a/data'))).toBe(
      `docker run --rm -u 0 --volumes-from ${ID} debian chown -R ${user} ${place.dir}`,
    );
    expect(formatChownCommand(["/it's new"], new Map())).toBe(
      `sudo install -d -o ${user} '/it'\\''s new'`,
    );
  });
});
