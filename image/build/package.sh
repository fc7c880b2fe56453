#!/bin/bash
# package.sh DIR: builds the command, and puts only what it loads at run time into DIR.
set -euo pipefail
target=$1

node scripts/build.js
# Collects the licenses, which needs some of the development packages.
node -e 'require("./scripts/package-files").writeFiles("build/files", { hasAddOns: true })'
npm prune --omit=dev --ignore-scripts --no-audit --no-fund --offline

mkdir -p "$target/dist"
cp dist/{ottla.js,{command,offload-worker}{,.*}.js,*-license.txt} "$target/dist"
cp -r dist/console "$target/dist"
cp -r LICENSE NOTICE build/files/THIRD-PARTY-LICENSES.txt package.json node_modules "$target"

cd "$target/node_modules"
# Native code for other systems.
rm -rf -- */*-musl
find . -path '*/prebuilds/*' -prune ! -name "linux-$(node -p process.arch)" -exec rm -r {} +
# Builds for browsers.
rm -r @bokuweb/zstd-wasm/dist/{esm,web} node-forge/{dist,flash} re2js/build/*.umd.js yaml/browser
rm node-forge/lib/{form,http,index.all,socket,tlssocket,xhr}.js pino/browser.js
# ottla loads the CommonJS builds of these packages, and lets yargs print only English.
rm -r @bufbuild/protobuf/dist/esm re2js/build/index.js fast-copy/dist/{es,umd}
find yargs/locales -type f ! -name en.json -delete
# Only the command of pino-pretty needs these.
rm -r help-me joycon minimist pino-pretty/{bin.js,help}
# Scripts and build files of the maintainers.
rm -r @pinojs/redact/scripts @toondepauw/node-zstd/Cargo.toml asn1/Jenkinsfile \
  fs-native-extensions/CMakeLists.txt pino/{CNAME,inc-version.sh} snappyjs/{bower.json,TODO} \
  yaml/{bin.mjs,dist/cli.mjs}
# Tests, documents, types and what only a build needs. The licenses stay.
find . -type d \( -name test -o -name tests -o -name docs -o -name 'example*' \
  -o -name 'benchmark*' -o -name coverage -o -name '.?*' \) -prune -exec rm -r {} +
find . -type f ! -iname '*licen[sc]e*' ! -iname 'notice*' \( -name '*.md' -o -name '*.map' \
  -o -name '*.ts' -o -name '*.[cm]ts' -o -name '*.bare' -o -name '*.png' -o -name '.*' \
  -o -name '*.test.js' -o -name '*.tsbuildinfo' -o -name '*.[ch]' -o -name '*.rs' \
  -o -name 'test.js' -o -name 'tests.js' -o -name 'test-*.js' -o -name 'benchmark*.js' \
  -o -name 'tsconfig*.json' -o -name 'eslint.config.js' -o -name '*.ico' -o -name '*.html' \) -delete
find . -type d -empty -delete
