/** Writes the checksums of a release's files, in the format of `sha256sum --check`. */
const { createHash } = require('node:crypto');
const fs = require('node:fs');
const { join } = require('node:path');

const CHECKSUMS = 'SHA256SUMS';

function writeChecksums(dir) {
  const names = fs.readdirSync(dir).filter((name) => name !== CHECKSUMS);
  const lines = names.sort().map((name) => {
    const hash = createHash('sha256').update(fs.readFileSync(join(dir, name)));
    return `${hash.digest('hex')}  ${name}\n`;
  });
  fs.writeFileSync(join(dir, CHECKSUMS), lines.join(''));
}

module.exports = { writeChecksums };
