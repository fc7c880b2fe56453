/** Runs a real Prometheus with the rules of docs/alerts.yml. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { cacheDir, installOnce } from '../../support/cache';
import { freePort } from '../../support/free-port';
import { isInstalled, runOrThrow, Server } from '../../support/process';

export const RULES = resolve(__dirname, '../../../docs/alerts.yml');
const DIR = cacheDir('prometheus');

const isOnPath = async () => (await isInstalled('prometheus')) && isInstalled('promtool');

export const programOf = async (name: 'prometheus' | 'promtool'): Promise<string> =>
  (await isOnPath()) ? name : join(DIR, 'usr/bin', name);

/** Only unpacks Debian's package, because installing it would start a service. */
export async function missingPrometheus(): Promise<string | undefined> {
  if (await isOnPath()) return undefined;
  return installOnce('Prometheus (put prometheus and promtool in the PATH)', DIR, async () => {
    mkdirSync(DIR, { recursive: true });
    const script = `
      apt-get download prometheus || { apt-get update && apt-get download prometheus; }
      dpkg -x prometheus_*.deb .
      # Newer releases of Debian have it in a package of its own.
      [ -e usr/bin/promtool ] || { apt-get download promtool && dpkg -x promtool_*.deb .; }
      rm ./*.deb`;
    await runOrThrow('sh', ['-ec', script], { cwd: DIR });
  });
}

export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export class Prometheus {
  private constructor(
    private readonly server: Server,
    private readonly url: string,
  ) {}

  /** Scrapes the targets (`host:port`) every second, as the job `ottla`. */
  static async start(dir: string, targets: readonly string[], token: string) {
    const job = { job_name: 'ottla', authorization: { credentials: token } };
    const config = {
      global: { scrape_interval: '1s', evaluation_interval: '1s' },
      rule_files: [RULES],
      scrape_configs: [{ ...job, static_configs: [{ targets }] }],
    };
    const file = join(dir, 'prometheus.yml');
    writeFileSync(file, JSON.stringify(config));
    const address = `127.0.0.1:${await freePort()}`;
    const server = new Server(await programOf('prometheus'), [
      `--config.file=${file}`,
      `--storage.tsdb.path=${join(dir, 'prometheus')}`,
      `--web.listen-address=${address}`,
    ]);
    await server.until(/Server is ready to receive web requests/);
    return new Prometheus(server, `http://${address}`);
  }

  /** Rejects if the query is not valid. */
  async query(query: string): Promise<Sample[]> {
    const response = await fetch(`${this.url}/api/v1/query?${new URLSearchParams({ query })}`);
    if (!response.ok) throw new Error(`${query}: ${await response.text()}`);
    const { data } = (await response.json()) as {
      data: { result: { metric: Sample['labels']; value: [number, string] }[] };
    };
    return data.result.map(({ metric, value }) => ({ labels: metric, value: Number(value[1]) }));
  }

  stop(): Promise<void> {
    return this.server.stop();
  }
}
