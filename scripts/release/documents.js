/** Writes a release into the documents and examples. support.js describes its fields. */
const { posix } = require('node:path');
const { describeInstallation, listReferences } = require('./installation');

const INSTALLATION_BLOCK = /^(<!-- install: (\S+) -->\n).*?^(?=<!-- \/install -->)/gms;
/** The changelog, the decisions and RELEASING.md also describe other releases. */
const USER_FILES =
  /^(README|docs\/(?!decisions)|examples\/|packages\/).*\.(md|xml|gradle|kts|sh|yml)$/;

/** Generates the text between each `<!-- install: NAME -->` and `<!-- /install -->`. */
function fillInstallationBlocks(text, release) {
  return text.replace(
    INSTALLATION_BLOCK,
    (_block, start, name) => `${start}${describeInstallation(name, release)}\n`,
  );
}

/** Returns the text of a file that matches USER_FILES, as it must be in the release `next`. */
function updateForRelease(text, previous, next) {
  const nextReferences = listReferences(next);
  let updated = text;
  for (const [index, reference] of listReferences(previous).entries()) {
    updated = updated.replaceAll(reference, nextReferences[index]);
  }
  return fillInstallationBlocks(updated, next);
}

/** Makes the relative links and images of the document at `path` lead to the release's tag. */
function withAbsoluteLinks(text, path, { version, repository }) {
  const codeOrTarget = /^```.*?^```|`[^`\n]*`|(?<=\]\(|(?:src|href)=")(?!\w+:|#)([^)"\s]+)/gms;
  return text.replace(codeOrTarget, (match, target) => {
    if (target === undefined) return match;
    const file = `v${version}/${posix.join(posix.dirname(path), target)}`;
    return /\.(png|svg|gif|jpg)$/.test(file)
      ? `https://raw.githubusercontent.com/${repository}/${file}`
      : `https://github.com/${repository}/blob/${file}`;
  });
}

module.exports = { fillInstallationBlocks, USER_FILES, updateForRelease, withAbsoluteLinks };
