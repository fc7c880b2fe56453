/** Checks ottla's descriptors, printed schemas and records with protoc, for generated schemas. */

import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type DescMessage, fromBinary, toBinary } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import type { Schema } from '../../../src/tools/schemas/formats/format';
import { type Json, JsonNumber, parseJson } from '../../../src/tools/schemas/formats/json';
import { parseProtobuf } from '../../../src/tools/schemas/formats/protobuf';
import { loadBuiltInNames } from '../../../src/tools/schemas/formats/protobuf/built-in';
import { buildDescriptor } from '../../../src/tools/schemas/formats/protobuf/to-descriptor';
import { temporaryDir } from '../../support/ottla';
import { sample } from '../../support/sample';
import type { OwnBrokersSuite, SuiteOptions } from '../../support/suite';
import { IMPORTED, Samples } from './protobuf-samples';
import { compile, googleFiles, missingProtoc, normalizeDescriptor, protoc } from './protoc';

const references = Object.entries(IMPORTED).map(([name, text]) => ({ name, text }));
const parse = (text: string) => parseProtobuf({ type: 'PROTOBUF', text, references });

/** Calls `check` for each seed, with its schema in `main.proto`. */
function withSchemas(
  dir: string,
  { includesLong, sampleSeed }: SuiteOptions,
  check: (dir: string, text: string, samples: Samples) => void,
): void {
  mkdirSync(join(dir, 'lib'));
  for (const { name, text } of references) writeFileSync(join(dir, name), text);
  const seeds = Array.from({ length: includesLong ? 60 : 5 }, (_, index) => index + 1);
  for (const seed of sample('random schemas', seeds, 5, sampleSeed)) {
    const samples = new Samples(seed);
    const text = samples.file();
    writeFileSync(join(dir, 'main.proto'), text);
    try {
      check(dir, text, samples);
    } catch (cause) {
      throw new Error(`seed ${seed}: ${(cause as Error).message}`, { cause });
    }
  }
}

function checkForms(dir: string, text: string): void {
  const { proto, registry } = compile(dir, 'main.proto');
  const expected = normalizeDescriptor(proto, registry);
  const serialized = (schema: Schema) =>
    fromBinary(FileDescriptorProtoSchema, Buffer.from(schema.print('serialized'), 'base64'));
  const compiled = (printed: string) => {
    writeFileSync(join(dir, 'printed.proto'), printed);
    return compile(dir, 'printed.proto').proto;
  };
  const ofText = parse(text);
  const ofDescriptor = parse(
    Buffer.from(toBinary(FileDescriptorProtoSchema, proto)).toString('base64'),
  );
  for (const actual of [
    serialized(ofText),
    serialized(parse(ofDescriptor.print('stored'))),
    compiled(ofText.print('stored')),
    compiled(ofText.print('normalized')),
    // The stored text of a descriptor has the entries of maps, which protoc does not take.
    compiled(ofDescriptor.print('normalized')),
  ]) {
    assert.deepEqual(normalizeDescriptor(actual, registry), expected);
  }
}

/** The order of keys does not count. The digits of numbers do. */
const comparable = (json: Json): unknown => {
  if (json instanceof JsonNumber) return { digits: json.text };
  if (Array.isArray(json)) return json.map(comparable);
  return json instanceof Map
    ? new Map([...json].map(([key, item]) => [key, comparable(item)]))
    : json;
};

function checkRecords(dir: string, text: string, samples: Samples): void {
  const { registry } = compile(dir, 'main.proto');
  const batch = registry.getFile('main.proto')?.messages.at(-1) as DescMessage;
  const schema = parse(parse(text).print('stored'));
  // Batch is the fourth message. These are the count of indexes and its index, as zigzag varints.
  const indexes = Buffer.from([2, 6]);
  const shown = (bytes: Buffer) =>
    protoc(dir, [`--decode=${batch.typeName}`, 'main.proto'], bytes).toString();
  const [record, json] = samples.record(batch);
  const theirs = protoc(dir, [`--encode=${batch.typeName}`, 'main.proto'], record);
  const decoded = schema.decode(Buffer.concat([indexes, theirs]));
  assert.deepEqual(comparable(parseJson(decoded)), comparable(parseJson(json)));
  const ours = schema.encode(parseJson(json), 'Batch');
  assert.deepEqual(ours.subarray(0, 2), indexes);
  assert.equal(shown(ours.subarray(2)), shown(theirs));
}

function checkBuiltIn(dir: string): void {
  for (const name of readdirSync(join(googleFiles, 'google/type'))) {
    const { proto, registry } = compile(dir, `google/type/${name}`);
    const expected = normalizeDescriptor({ ...proto, options: undefined }, registry);
    assert.deepEqual(
      normalizeDescriptor(buildDescriptor(proto.name, loadBuiltInNames()), registry),
      expected,
    );
  }
}

async function inDir(work: (dir: string) => void): Promise<void> {
  const dir = temporaryDir();
  try {
    work(dir.path);
  } finally {
    dir.end();
  }
}

export const suite: OwnBrokersSuite = {
  name: 'registry-protoc',
  broker: 'own',
  missing: missingProtoc,
  cases: [
    {
      name: 'each form of a schema means the same as the descriptor of protoc',
      run: (options) => inDir((dir) => withSchemas(dir, options, checkForms)),
    },
    {
      name: 'protoc and ottla read the records of each other',
      run: (options) => inDir((dir) => withSchemas(dir, options, checkRecords)),
    },
    {
      name: 'the built-in files of google/type define the same as those of Google',
      run: () => inDir(checkBuiltIn),
    },
  ],
};
