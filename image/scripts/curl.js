#!/usr/local/bin/node
/**
 * `curl` for health checks and setup scripts: one HTTP request, with curl's common options and
 * exit codes. With its libraries, the real one is about as large as ottla.
 */
const { readFileSync, writeFileSync } = require('node:fs');
const { buffer } = require('node:stream/consumers');
const { setTimeout: sleep } = require('node:timers/promises');
const { parseArgs } = require('node:util');

const flag = (short) => ({ type: 'boolean', ...(short && { short }) });
const text = (short) => ({ type: 'string', ...(short && { short }) });
const list = (short) => ({ ...text(short), multiple: true });
const OPTIONS = {
  'connect-timeout': text(),
  data: list('d'),
  'data-binary': list(),
  'data-raw': list(),
  fail: flag('f'),
  head: flag('I'),
  header: list('H'),
  include: flag('i'),
  insecure: flag('k'),
  location: flag('L'),
  'max-time': text('m'),
  output: text('o'),
  request: text('X'),
  retry: text(),
  'retry-connrefused': flag(),
  'retry-delay': text(),
  'show-error': flag('S'),
  silent: flag('s'),
  url: text(),
  user: text('u'),
  'write-out': text('w'),
  // These two concern only FTP. They matter because people write `-fail` for `--fail`.
  append: flag('a'),
  'list-only': flag('l'),
};
const EXIT_CODES = { ENOTFOUND: 6, EAI_AGAIN: 6, ECONNREFUSED: 7, ENOENT: 26, ABORT_ERR: 28 };
const TRANSIENT_STATUSES = [408, 429, 500, 502, 503, 504];
const MAX_REDIRECTS = 50;

const failure = (exitCode, message) => Object.assign(new Error(message), { exitCode });

function parse() {
  try {
    const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true });
    const [url, ...others] = [values.url ?? [], positionals].flat();
    if (url === undefined || others.length > 0) throw new Error('Give exactly one URL');
    if (/%{(?!(http|response)_code})/.test(values['write-out'] ?? '')) {
      throw new Error('The only variable of --write-out is %{http_code}');
    }
    return { ...values, url: new URL(url.includes('://') ? url : `http://${url}`) };
  } catch (error) {
    const [problem] = error.message.split('. ');
    throw failure(2, `${problem}. The curl in ottla's image has only the common options.`);
  }
}

function bodyOf(options) {
  const read = (part) => readFileSync(part === '@-' ? 0 : part.slice(1), 'utf8');
  const parts = [
    ...(options.data ?? []).map((part) =>
      part.startsWith('@') ? read(part).replace(/[\r\n]/g, '') : part,
    ),
    ...(options['data-binary'] ?? []).map((part) => (part.startsWith('@') ? read(part) : part)),
    ...(options['data-raw'] ?? []),
  ];
  return parts.length === 0 ? undefined : parts.join('&');
}

async function send(url, body, options, redirects = 0) {
  const usual = body === undefined ? 'GET' : 'POST';
  const headers = { accept: '*/*' };
  if (body !== undefined) headers['content-type'] = 'application/x-www-form-urlencoded';
  if (body !== undefined) headers['content-length'] = Buffer.byteLength(body);
  // Passwords and tokens are not for another server.
  const isFirstServer = url.origin === options.url.origin;
  for (const [name, ...value] of (options.header ?? []).map((line) => line.split(':'))) {
    if (isFirstServer) headers[name.toLowerCase()] = value.join(':').trim();
  }
  const seconds = Number(options['max-time'] ?? 0);
  const response = await new Promise((resolve, reject) => {
    const request = require(url.protocol === 'https:' ? 'node:https' : 'node:http').request(url, {
      method: options.request ?? (options.head ? 'HEAD' : usual),
      headers,
      ...(isFirstServer && options.user !== undefined && { auth: options.user }),
      agent: false,
      rejectUnauthorized: !options.insecure,
      timeout: Number(options['connect-timeout'] ?? 0) * 1000,
      signal: seconds > 0 ? AbortSignal.timeout(Math.ceil(seconds * 1000)) : undefined,
    });
    request.on('timeout', () => {
      if (request.socket.connecting) request.destroy(failure(28, 'Connection timed out'));
    });
    request.on('response', resolve).on('error', reject).end(body);
  });
  const { statusCode, headers: received } = response;
  const content = await buffer(response);
  const isRedirect = statusCode >= 300 && statusCode < 400 && received.location !== undefined;
  if (!options.location || !isRedirect) return Object.assign(response, { content });
  if (redirects === MAX_REDIRECTS) throw failure(47, 'Too many redirects');
  const next = new URL(received.location, url);
  return send(next, statusCode >= 307 ? body : undefined, options, redirects + 1);
}

async function sendWithRetries(options) {
  const body = bodyOf(options);
  for (let attempt = 0; ; attempt++) {
    const isLast = !(attempt < Number(options.retry ?? 0));
    try {
      const response = await send(options.url, body, options);
      if (isLast || !TRANSIENT_STATUSES.includes(response.statusCode)) return response;
    } catch (error) {
      const code = exitCodeOf(error);
      const isTransient = code === 6 || code === 28 || (code === 7 && options['retry-connrefused']);
      if (isLast || !isTransient) throw error;
    }
    await sleep(1000 * (Number(options['retry-delay'] ?? 0) || 2 ** attempt));
  }
}

function headOf({ httpVersion, statusCode, statusMessage, rawHeaders }) {
  const lines = rawHeaders.map((word, index) => (index % 2 === 0 ? `${word}: ` : `${word}\r\n`));
  return `HTTP/${httpVersion} ${statusCode} ${statusMessage}\r\n${lines.join('')}\r\n`;
}

const exitCodeOf = (error) => error.exitCode ?? EXIT_CODES[error.code] ?? 56;

async function main() {
  let options = {};
  let status = '000';
  try {
    options = parse();
    const response = await sendWithRetries(options);
    status = `${response.statusCode}`;
    if (options.fail && response.statusCode >= 400) {
      throw failure(22, `The requested URL returned error: ${status}`);
    }
    const head = options.include || options.head ? headOf(response) : '';
    const output = Buffer.concat([Buffer.from(head), response.content]);
    if ((options.output ?? '-') === '-') process.stdout.write(output);
    else writeFileSync(options.output, output);
  } catch (error) {
    process.exitCode = exitCodeOf(error);
    if (!options.silent || options['show-error']) {
      process.stderr.write(`curl: (${process.exitCode}) ${error.message || error.code}\n`);
    }
  }
  const report = options['write-out'] ?? '';
  process.stdout.write(report.replace(/%{\w+}/g, status).replaceAll('\\n', '\n'));
}

void main();
