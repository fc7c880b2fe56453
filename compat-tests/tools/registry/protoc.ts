/** Google's compiler and .proto files, from Maven Central. They stay in the user's cache. */
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createFileRegistry, fromBinary, type Registry, toJson } from '@bufbuild/protobuf';
import {
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FileDescriptorSetSchema,
} from '@bufbuild/protobuf/wkt';
import { cacheDir, installOnce } from '../../support/cache';
import { isInstalled, runOrThrow } from '../../support/process';

const VERSION = '4.33.0';
const SYSTEM = process.platform === 'darwin' ? 'osx' : 'linux';
const CLASSIFIER = `${SYSTEM}-${process.arch === 'arm64' ? 'aarch_64' : 'x86_64'}`;
const home = cacheDir(`protoc-${VERSION}`);
const program = join(home, `protoc-${VERSION}-${CLASSIFIER}.exe`);
/** Has `google/protobuf/` and `google/type/`. */
export const googleFiles = join(home, 'include');

/** Returns why protoc is not available here, or undefined when it is installed. */
export function missingProtoc(): Promise<string | undefined> {
  return installOnce('protoc', home, async () => {
    if (!(await isInstalled('mvn'))) throw new Error('Maven is missing');
    mkdirSync(home, { recursive: true });
    const maven = (goal: string, artifact: string, dir: string) => {
      const what = [`-Dartifact=${artifact}`, '-Dmdep.unpack.includes=**/*.proto'];
      const args = ['-q', '-B', `dependency:${goal}`, ...what, `-DoutputDirectory=${dir}`];
      return runOrThrow('mvn', args, { cwd: home, timeoutMs: 600_000 });
    };
    await maven('copy', `com.google.protobuf:protoc:${VERSION}:exe:${CLASSIFIER}`, home);
    await maven('unpack', `com.google.protobuf:protobuf-java:${VERSION}`, googleFiles);
    await maven('unpack', 'com.google.api.grpc:proto-google-common-protos:2.60.0', googleFiles);
    chmodSync(program, 0o755);
  });
}

/** Returns the output, and throws if protoc fails. */
export const protoc = (dir: string, args: string[], input: string | Buffer = ''): Buffer =>
  execFileSync(program, ['-I.', `-I${googleFiles}`, ...args], {
    cwd: dir,
    input,
    stdio: 'pipe',
    maxBuffer: 2 ** 28,
  });

/** The registry has the file and all that it imports. */
export function compile(dir: string, path: string) {
  protoc(dir, ['--include_imports', '--retain_options', '--descriptor_set_out=set', path]);
  const set = fromBinary(FileDescriptorSetSchema, readFileSync(join(dir, 'set')));
  return { proto: set.file.at(-1) as FileDescriptorProto, registry: createFileRegistry(set) };
}

/** Confluent's layout changes the order of these lists. */
const UNORDERED =
  /^(dependency|field|nestedType|oneofDecl|value|extension|extensionRange|reserved(Range|Name))$/;

/** Returns a descriptor as plain data, without what may differ between equivalent ones. */
export function normalizeDescriptor(proto: FileDescriptorProto, registry: Registry): unknown {
  const text = JSON.stringify(toJson(FileDescriptorProtoSchema, proto, { registry }));
  const file = JSON.parse(text, (key, value) => {
    if (value?.label !== undefined && value.number !== undefined) {
      value.jsonName ??= value.name.replace(/_+(.?)/g, (_: string, next: string) =>
        next.toUpperCase(),
      );
      // protoc prints the number that it has read, and ottla keeps the digits.
      if (/FLOAT|DOUBLE/.test(value.type) && /\d/.test(value.defaultValue)) {
        const number = Number(value.defaultValue);
        value.defaultValue = value.type === 'TYPE_FLOAT' ? Math.fround(number) : number;
      }
    }
    for (const field of value?.oneofDecl === undefined ? [] : value.field) {
      field.oneofIndex = value.oneofDecl[field.oneofIndex]?.name;
    }
    // protoc gives empty options to an rpc with braces.
    return key === 'options' && Object.keys(value).length === 0 ? undefined : value;
  });
  for (const key of ['publicDependency', 'weakDependency']) {
    file[key] = file[key]?.map((index: number) => file.dependency[index]).sort();
  }
  const sorted = (key: string, value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    if (!Array.isArray(value)) {
      const entries = Object.entries(value).filter(([, item]) => item !== undefined);
      return Object.fromEntries(entries.sort().map(([name, item]) => [name, sorted(name, item)]));
    }
    const items = value.map((item) => sorted('', item));
    const byText = (a: unknown, b: unknown) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1);
    return UNORDERED.test(key) ? items.sort(byText) : items;
  };
  return sorted('', { ...file, name: undefined, syntax: file.syntax ?? 'proto2' });
}
