/** Provides the .proto files that a schema may import without a reference. */
import * as wkt from '@bufbuild/protobuf/wkt';
import { BUILT_IN_SOURCES } from './built-in-sources';
import { printDescriptor } from './from-descriptor';
import { Names } from './names';
import { parseFile } from './parse';
import type { File } from './tree';

const WELL_KNOWN_FILES = [
  wkt.file_google_protobuf_any,
  wkt.file_google_protobuf_api,
  wkt.file_google_protobuf_descriptor,
  wkt.file_google_protobuf_duration,
  wkt.file_google_protobuf_empty,
  wkt.file_google_protobuf_field_mask,
  wkt.file_google_protobuf_source_context,
  wkt.file_google_protobuf_struct,
  wkt.file_google_protobuf_timestamp,
  wkt.file_google_protobuf_type,
  wkt.file_google_protobuf_wrappers,
];

let builtInNames: Names | undefined;

/** Returns the names that the built-in files define. Only the first call parses the files. */
export function loadBuiltInNames(): Names {
  builtInNames ??= new Names(parseBuiltInFiles());
  return builtInNames;
}

function parseBuiltInFiles(): Map<string, File> {
  const files = new Map<string, File>();
  for (const { proto } of WELL_KNOWN_FILES) {
    files.set(proto.name, parseFile(printDescriptor(proto)));
  }
  for (const [path, body] of Object.entries(BUILT_IN_SOURCES)) {
    const packageName = path.split('/').slice(0, -1).join('.');
    files.set(path, parseFile(`syntax = "proto3"; package ${packageName}; ${body}`));
  }
  return files;
}
