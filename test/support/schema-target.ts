/** A broker in a process of its own that gets hostile schemas. The limits need real processes. */
import { readFileSync } from 'node:fs';
import { runOrThrow, type Server } from '../../compat-tests/support/process';
import { systemErrorCode } from '../../src/base/system-error';
import { prependSchemaId } from '../../src/tools/schemas/frame';
import { COMMAND, Sandbox } from '../cli/command';
import type { HostileSchema } from './hostile-schemas';

const TOKEN = 'a-token-for-the-console';
/** A container of 512 MB must have room for other clients too. */
const MAX_MEMORY_MIB = 400;
const ORDINARY = { schema: '"string"' };

export class SchemaTarget {
  /** The most memory that the broker and its children have used. 0 except on Linux. */
  peakMib = 0;
  readonly #sampler = setInterval(() => {
    this.peakMib = Math.max(this.peakMib, residentMib(this.server.pid));
  }, 10);
  readonly #ready: { bootstrapServers: string; registryUrl: string; httpUrl: string };

  private constructor(
    private readonly place: Sandbox,
    private readonly server: Server,
  ) {
    this.#ready = JSON.parse(server.stdout);
  }

  static async start(): Promise<SchemaTarget> {
    const place = new Sandbox();
    const ports = ['--port=0', '--registry-port=0', '--http-port=0'];
    const token = `--set=ottla.console.token=${TOKEN}`;
    return new SchemaTarget(place, await place.start('--json', '--console', token, ...ports));
  }

  async end(): Promise<void> {
    clearInterval(this.#sampler);
    await this.place.end();
  }

  /** Sends the schema through every request that parses one. Resolves with what went wrong. */
  async problemsOf(hostile: HostileSchema): Promise<string[]> {
    const problems: string[] = [];
    const ask = async (path: string, body?: object) => {
      const { status, text } = await this.#send(this.#ready.registryUrl + path, body);
      if (status >= 500) problems.push(`${path} got ${status} ${text.slice(0, 200)}`);
      return status === 200 ? JSON.parse(text) : undefined;
    };
    const variant = (number: number) => ({
      schemaType: hostile.schemaType,
      schema: hostile.text(number),
    });
    const subject = encodeURIComponent(hostile.name);
    const stored = await ask(`/subjects/${subject}/versions`, variant(1));
    await ask(`/compatibility/subjects/${subject}/versions?normalize=true`, variant(2));
    if (stored !== undefined) {
      await ask(`/schemas/ids/${stored.id}?format=serialized`);
      await ask(`/schemas/ids/${stored.id}?format=resolved`);
      if (hostile.payload) problems.push(...(await this.#browse(stored.id, hostile.payload)));
    }
    if (!(await ask('/subjects/ordinary/versions', ORDINARY))) {
      problems.push('the registry refused an ordinary schema afterwards');
    }
    if (this.peakMib > MAX_MEMORY_MIB) problems.push(`the broker used ${this.peakMib} MiB`);
    return problems;
  }

  /** The console must list a record with this schema, decoded or not. */
  async #browse(id: number, payload: Buffer): Promise<string[]> {
    const topic = `t${id}`;
    const line = JSON.stringify({ value: prependSchemaId(id, payload).toString('hex') });
    const options = ['--input=json', '--encoding=hex', '-b', this.#ready.bootstrapServers];
    await runOrThrow(process.execPath, [COMMAND, 'produce', topic, ...options], { input: line });
    const url = `${this.#ready.httpUrl}/api/messages?topic=${topic}&from=earliest`;
    const { text } = await this.#send(url);
    return text.includes('"offset":0') ? [] : [`the console showed ${text.slice(0, 300)}`];
  }

  async #send(url: string, body?: object) {
    const headers = { 'content-type': 'application/json', authorization: `Bearer ${TOKEN}` };
    const post = body && { method: 'POST', body: JSON.stringify(body) };
    const response = await fetch(url, { headers, ...post });
    return { status: response.status, text: await response.text() };
  }
}

/** As a container counts it. The children share the pages of Node.js with the broker. */
function residentMib(pid: number): number {
  const kibOf = (id: number | string, field: string) =>
    Number(new RegExp(`^${field}:\\s*(\\d+)`, 'm').exec(readProc(`${id}/status`))?.[1] ?? 0);
  const children = readProc(`${pid}/task/${pid}/children`).match(/\d+/g) ?? [];
  const ofChildren = children.reduce((sum, child) => sum + kibOf(child, 'RssAnon'), 0);
  return Math.round((kibOf(pid, 'VmRSS') + ofChildren) / 1024);
}

/** Empty if the process has just ended, or the system has no /proc. */
function readProc(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'latin1');
  } catch (error) {
    if (systemErrorCode(error) === undefined) throw error;
    return '';
  }
}
