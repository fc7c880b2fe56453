#!/bin/bash
# package.sh DIR: builds the command, and puts only what it loads at run time into DIR.
set -euo pipefail
target=$1

node scripts/build.js
# These are the same files as in the archive for this system.
node -e 'require("./scripts/package-files").writeFiles(process.argv[1], { hasAddOns: true })' "$target"
