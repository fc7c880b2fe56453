/** Installs the serializers into the cache folder, and says how their programs run. */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { NEW_NODE } from '../../embed/examples';
import { missingNode, nodeProgram } from '../../embed/node-versions';
import { cacheFolder, installOnce } from '../../support/cache';
import { confluentPython, missingConfluentKafka } from '../../support/confluent-kafka';
import { isInstalled, runWell } from '../../support/process';

const PYTHON_PACKAGES = ['confluent-kafka[avro,json,protobuf]==2.16.1', 'grpcio-tools==1.86.0'];
const NODE_PACKAGES = [
  '@confluentinc/schemaregistry@1.10.1',
  '@kafkajs/confluent-schema-registry@4.1.0',
  'kafkajs@2.2.4',
];
const GO_SOURCE = join(__dirname, 'go');
const timeoutMs = 600_000;

function folderFor(language: string, contents: readonly string[]): string {
  const hash = createHash('sha256').update(contents.join()).digest('hex').slice(0, 8);
  return cacheFolder(`serializers-${language}-${hash}`);
}
const python = folderFor('python', PYTHON_PACKAGES);
const node = folderFor('node', NODE_PACKAGES);
const go = folderFor(
  'go',
  ['main.go', 'go.sum'].map((name) => readFileSync(join(GO_SOURCE, name), 'utf8')),
);

export const SCHEMA_FOLDER = join(__dirname, 'schemas');

export const missingPython = async () =>
  (await missingConfluentKafka()) ??
  installOnce("confluent-kafka's serializers", python, async () => {
    const install = ['-m', 'pip', 'install', '--no-compile', '--target', python];
    await runWell(confluentPython, [...install, ...PYTHON_PACKAGES], { timeoutMs });
  });

export const missingNodePackages = async () =>
  (await missingNode(NEW_NODE)) ??
  installOnce('the serializers for Node.js', node, async () => {
    mkdirSync(node, { recursive: true });
    const options = ['--prefix', node, '--ignore-scripts', '--omit=optional', '--no-audit'];
    await runWell('npm', ['install', ...options, ...NODE_PACKAGES], { cwd: node, timeoutMs });
  });

export const missingGo = () =>
  installOnce('franz-go', go, async () => {
    if (!(await isInstalled('go'))) throw new Error('Go is missing');
    // Without optimizations and debug information, the compiler needs less time.
    const quickly = ['-gcflags=all=-N -l -dwarf=false', '-ldflags=-s -w', '-buildvcs=false'];
    const options = { cwd: GO_SOURCE, env: { CGO_ENABLED: '0' }, timeoutMs };
    await runWell('go', ['build', ...quickly, '-o', join(go, 'program')], options);
  });

/** Writes Python's classes and a file with descriptors into `folder`, and returns that file. */
export async function compileProtobuf(folder: string): Promise<string> {
  const file = join(folder, 'descriptors');
  const outputs = [`--python_out=${folder}`, `--descriptor_set_out=${file}`, '--include_imports'];
  const inputs = [`-I${SCHEMA_FOLDER}`, 'shop/customer.proto', 'shop/order.proto'];
  const env = { PYTHONPATH: python };
  await runWell(confluentPython, ['-m', 'grpc_tools.protoc', ...outputs, ...inputs], { env });
  return file;
}

/** `folder` is that of `compileProtobuf`. */
export const runPython = (job: string, folder: string) =>
  runWell(confluentPython, [join(__dirname, 'client.py'), job], {
    env: { PYTHONPATH: [python, folder].join(delimiter) },
  });

/** The program runs in the cache folder, so that it finds only the packages that are there. */
export const runNode = (library: 'confluent' | 'kafkajs') => (job: string) =>
  runWell(nodeProgram(NEW_NODE), ['-', job, library], {
    cwd: node,
    input: readFileSync(join(__dirname, 'client.cjs')),
  });

export const runGo = (job: string) => runWell(join(go, 'program'), [job]);
