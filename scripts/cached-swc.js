/**
 * ts-node's transpiler for swc, with a cache on disk. Each suite of CI runs in a process of its own
 * that loads most of `src/` and `compat-tests/`, and ts-node would compile all of that each time.
 */
const { hash, randomUUID } = require('node:crypto');
const { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');
const { version } = require('@swc/core/package.json');
const swc = require('ts-node/transpilers/swc');

const CACHE = join(__dirname, '../node_modules/.cache/ts-node');

exports.create = (options) => {
  const transpiler = swc.create(options);
  const settings = JSON.stringify([version, options.service.config.options]);
  mkdirSync(CACHE, { recursive: true });
  return {
    transpile(source, file) {
      const path = join(CACHE, hash('sha1', settings + file.fileName + source));
      if (existsSync(path)) return JSON.parse(readFileSync(path, 'utf8'));
      const output = transpiler.transpile(source, file);
      // Another process must not read an incomplete file.
      const temporary = `${path}.${randomUUID()}`;
      writeFileSync(temporary, JSON.stringify(output));
      renameSync(temporary, path);
      return output;
    },
  };
};
