/** Installs the serializers into the cache directory, and says how their programs run. */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { cacheDir, installOnce } from '../../../support/cache';
import { confluentPython, missingConfluentKafka } from '../../../support/confluent-kafka';
import { buildGoProgram } from '../../../support/go';
import { runOrThrow } from '../../../support/process';
import { NEW_NODE } from '../../../testing/embed/examples';
import { missingNode, nodeProgram } from '../../../testing/embed/node-versions';
import { ROOT } from '../../../testing/embed/project';

const PYTHON_PACKAGES = ['confluent-kafka[avro,json,protobuf]==2.16.1', 'grpcio-tools==1.86.0'];
const NODE_PACKAGES = [
  '@confluentinc/schemaregistry@1.10.1',
  '@kafkajs/confluent-schema-registry@4.1.0',
  'kafkajs@2.2.4',
];
const GO_SOURCE = join(__dirname, 'go');
const timeoutMs = 600_000;

function dirFor(language: string, contents: readonly string[]): string {
  const hash = createHash('sha256').update(contents.join()).digest('hex').slice(0, 8);
  return cacheDir(`serializers-${language}-${hash}`);
}
const python = dirFor('python', PYTHON_PACKAGES);
const node = dirFor('node', NODE_PACKAGES);
const go = dirFor(
  'go',
  ['main.go', 'go.sum'].map((name) => readFileSync(join(GO_SOURCE, name), 'utf8')),
);

export const SCHEMA_DIR = join(__dirname, 'schemas');

export const missingPython = async () =>
  (await missingConfluentKafka()) ??
  installOnce("confluent-kafka's serializers", python, async () => {
    const install = ['-m', 'pip', 'install', '--no-compile', '--target', python];
    await runOrThrow(confluentPython, [...install, ...PYTHON_PACKAGES], { timeoutMs });
  });

export const missingNodePackages = async () =>
  (await missingNode(NEW_NODE)) ??
  installOnce('the serializers for Node.js', node, async () => {
    mkdirSync(node, { recursive: true });
    const options = ['--prefix', node, '--ignore-scripts', '--omit=optional', '--no-audit'];
    await runOrThrow('npm', ['install', ...options, ...NODE_PACKAGES], { cwd: node, timeoutMs });
  });

export const missingGo = () =>
  buildGoProgram('franz-go', { sourceDir: GO_SOURCE, file: join(go, 'program') });

/** Writes Python's classes and a file with descriptors into `dir`, and returns that file. */
export async function compileProtobuf(dir: string): Promise<string> {
  const file = join(dir, 'descriptors');
  const outputs = [`--python_out=${dir}`, `--descriptor_set_out=${file}`, '--include_imports'];
  const inputs = [`-I${SCHEMA_DIR}`, 'shop/customer.proto', 'shop/order.proto'];
  const env = { PYTHONPATH: python };
  await runOrThrow(confluentPython, ['-m', 'grpc_tools.protoc', ...outputs, ...inputs], { env });
  return file;
}

/** `dir` is that of `compileProtobuf`. */
export const runPython = (job: string, dir: string) =>
  runOrThrow(confluentPython, [join(__dirname, 'client.py'), job], {
    env: { PYTHONPATH: [python, dir].join(delimiter) },
  });

/** The program runs in the cache directory, so that it finds only the packages that are there. */
export const runNode = (library: 'confluent' | 'kafkajs') => (job: string) =>
  runOrThrow(nodeProgram(NEW_NODE), ['-', job, library], {
    cwd: node,
    input: readFileSync(join(__dirname, 'client.cjs')),
  });

/** The script can also import ottla's Python package, to connect to a running broker. */
export const runPythonScript = (script: string, env: NodeJS.ProcessEnv) =>
  runOrThrow(confluentPython, ['-c', script], {
    env: { ...env, PYTHONPATH: [python, join(ROOT, 'packages/python/src')].join(delimiter) },
  });

export const runNodeScript = (script: string, env: NodeJS.ProcessEnv) =>
  runOrThrow(nodeProgram(NEW_NODE), ['-e', script], { cwd: node, env });

export const runGo = (job: string) => runOrThrow(join(go, 'program'), [job]);
