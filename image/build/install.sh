#!/bin/bash
# Installs the packages that ottla needs at run time, and the two that scripts/build.js needs.
# The other development packages would make the build several times slower.
set -euo pipefail

node -e '
  const manifest = require("./package.json");
  const { esbuild, jose } = manifest.devDependencies;
  const reduced = { ...manifest, devDependencies: { esbuild, jose }, peerDependencies: {} };
  fs.writeFileSync("package.json", JSON.stringify(reduced, null, 2));
'
npm ci --ignore-scripts --no-audit --no-fund
