#!/bin/bash
# Installs the packages that ottla needs at run time, and those that scripts/build.js needs.
# The other development packages would make the build several times slower.
set -euo pipefail

node -e '
  const manifest = require("./package.json");
  const needed = ["esbuild", "compress-utils", "jose", "unbash", "preact", "@preact/signals"];
  const devDependencies = Object.fromEntries(needed.map((name) => [name, manifest.devDependencies[name]]));
  const reduced = { ...manifest, devDependencies, peerDependencies: {} };
  fs.writeFileSync("package.json", JSON.stringify(reduced, null, 2));
'
npm ci --ignore-scripts --no-audit --no-fund
