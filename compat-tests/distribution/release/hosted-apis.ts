/**
 * Simulates the services that cannot be installed: GitHub's downloads and identity tokens, PyPI's
 * login, and the API of Maven Central, which publishes to a directory here. It also redirects npm
 * and pip: to the local registries for ottla, and to the public ones for all other packages.
 */
import { equal, match } from 'node:assert';
import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer, json } from 'node:stream/consumers';
import { runOrThrow } from '../../support/process';

/** No request goes there. It has a capital letter, which the name of an image must not have. */
export const REPOSITORY = 'Example/ottla';
/** It differs from the project's version, so that a line that keeps the old one fails. */
export const VERSION = '99.1.0';
export const MAVEN_PATH = `io/github/example/ottla/${VERSION}`;
export const CREDENTIALS = {
  ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'release',
  CENTRAL_USERNAME: 'owner',
  CENTRAL_PASSWORD: 'secret',
};
const DOWNLOADS = `/${REPOSITORY}/releases/download/`;
const PORTAL = '/api/v1/publisher/';

export class HostedApis {
  readonly #deployment = randomUUID();
  /** The states that the deployment will report. The last one stays. */
  #states = ['FAILED'];

  constructor(
    private readonly dirs: { releases: string; uploaded: string; published: string; keys: string },
    private readonly local: { npm: string; pypi: string },
  ) {}

  /** Returns the URL. The server ends with this process. */
  async listen(): Promise<string> {
    const server = createServer(async (request, response) => {
      const answer = await this.#answer(request).catch(
        (error) => new Response(`${error}`, { status: 400 }),
      );
      response.writeHead(answer.status, Object.fromEntries(answer.headers));
      response.end(Buffer.from(await answer.arrayBuffer()));
    });
    await once(server.listen(0, '127.0.0.1').unref(), 'listening');
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  async #answer(request: IncomingMessage): Promise<Response> {
    const { url = '', headers } = request;
    if (url.startsWith(PORTAL)) return this.#portal(request, url.slice(PORTAL.length));
    if (url.startsWith(DOWNLOADS)) {
      return new Response(fs.readFileSync(join(this.dirs.releases, url.slice(DOWNLOADS.length))));
    }
    if (url === '/identity?job&audience=pypi')
      return Response.json({ value: headers.authorization });
    if (url === '/_/oidc/mint-token') {
      const { token } = (await json(request)) as { token: string };
      equal(token, `Bearer ${CREDENTIALS.ACTIONS_ID_TOKEN_REQUEST_TOKEN}`, 'invalid-publisher');
      return Response.json({ token: 'pypi-rehearsal' });
    }
    return Response.redirect(this.#registryFor(url) + url, 303);
  }

  #registryFor(path: string): string {
    if (path.split('/')[1] === 'ottla') return this.local.npm;
    if (path === '/simple/ottla/') return this.local.pypi;
    return path.startsWith('/simple/') ? 'https://pypi.org' : 'https://registry.npmjs.org';
  }

  async #portal(request: IncomingMessage, path: string): Promise<Response> {
    const token = btoa(`${CREDENTIALS.CENTRAL_USERNAME}:${CREDENTIALS.CENTRAL_PASSWORD}`);
    if (request.headers.authorization !== `Bearer ${token}`)
      return new Response('Invalid token', { status: 401 });
    switch (`${request.method} ${path}`) {
      case `GET published?namespace=io.github.example&name=ottla&version=${VERSION}`:
        return Response.json({ published: fs.existsSync(this.dirs.published) });
      case 'POST upload?publishingType=AUTOMATIC':
        await this.#unpack(request);
        await this.#validate();
        fs.renameSync(this.dirs.uploaded, this.dirs.published);
        this.#states = ['PUBLISHING', 'PUBLISHED'];
        return new Response(this.#deployment, { status: 201 });
      case `POST status?id=${this.#deployment}`:
        return Response.json({
          deploymentState: this.#states.length > 1 ? this.#states.shift() : this.#states[0],
        });
      default:
        return new Response('Not found', { status: 404 });
    }
  }

  async #unpack(request: IncomingMessage): Promise<void> {
    const headers = { 'content-type': request.headers['content-type'] ?? '' };
    const form = await new Response(await buffer(request), { headers }).formData();
    const cwd = this.dirs.uploaded;
    fs.writeFileSync(`${cwd}.zip`, Buffer.from(await (form.get('bundle') as Blob).arrayBuffer()));
    fs.mkdirSync(cwd);
    await runOrThrow('jar', ['--extract', '--file', `${cwd}.zip`], { cwd });
  }

  /** The rules of https://central.sonatype.org/publish/requirements/. */
  async #validate(): Promise<void> {
    const base = join(this.dirs.uploaded, MAVEN_PATH, `ottla-${VERSION}`);
    for (const ending of ['.pom', '.jar', '-sources.jar', '-javadoc.jar']) {
      const file = base + ending;
      await runOrThrow('gpg', [
        '--homedir',
        this.dirs.keys,
        '--no-autostart',
        '--verify',
        `${file}.asc`,
        file,
      ]);
      for (const algorithm of ['md5', 'sha1']) {
        const hash = createHash(algorithm).update(fs.readFileSync(file)).digest('hex');
        equal(fs.readFileSync(`${file}.${algorithm}`, 'utf8'), hash);
      }
    }
    const pom = fs.readFileSync(`${base}.pom`, 'utf8');
    for (const element of ['name', 'description', 'url', 'license', 'developer', 'scm']) {
      match(pom, new RegExp(`<${element}>`));
    }
    equal(/<groupId>(.*?)</.exec(pom)?.[1], 'io.github.example');
    equal(/<version>(.*?)</.exec(pom)?.[1], VERSION);
  }
}
