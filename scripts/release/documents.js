/** How a release changes documents and examples. A release is `{ version, repository }`. */
const { posix } = require('node:path');

/** Documents use this name until the first release, which takes the real one from git. */
const PLACEHOLDER = 'OWNER/ottla';
/** A visible text, and then a comment with the text that replaces it at the first release. */
const TWO_TEXTS = /^<!-- before-release -->\n.*?^<!-- after-release\n(.*?)^-->\n/gms;

/** The places in which `ottla` is the name of an image that the reader has built. */
const LOCAL_IMAGES = [
  /(?<=docker run [^`#\n]*)(?<!--name )(?<= )ottla(?=$|[ `])/gm,
  /(?<=image: )ottla\b/g,
  /(?<=["'`])ottla(?=:8\d+\.\d)/g,
  /(?<=with_name\(")ottla/g,
];
/** What precedes a version that a reader installs. A sentence such as "since 0.1.0" must stay. */
const BEFORE_VERSION = [
  /ottla(?:-|@|==|:8?)/,
  /<artifactId>ottla<\/artifactId>\s*<version>/,
  /ottla\.version(?:>|"\) \?: ")/,
  /ottla"\)\.with_tag\("8/,
];

const literal = (text) => text.replaceAll('.', '\\.');
/** Compose files are recognized by the image's name, so it does not follow the repository's. */
const imageOf = (repository) => `ghcr.io/${repository.split('/')[0].toLowerCase()}/ottla`;
/** The tag that follows the newest release of a major version. Users of the action name it. */
const majorTag = (version) => `v${version.split('.')[0]}`;

function withRepository(text, previous, next) {
  const image = imageOf(next);
  return LOCAL_IMAGES.reduce((result, pattern) => result.replace(pattern, image), text)
    .replace(new RegExp(literal(imageOf(previous)), 'gi'), image)
    .replace(
      new RegExp(`(?<=github\\.com/|uses: |--repo )${literal(previous)}(?![\\w-])`, 'g'),
      next,
    );
}

function withVersion(text, previous, { version, repository }) {
  const download = `${literal(repository)}/releases/download/v`;
  const before = [...BEFORE_VERSION.map(({ source }) => source), download].join('|');
  return text
    .replace(new RegExp(`(?<=${before})${literal(previous)}(?!\\d)`, 'g'), version)
    .replace(new RegExp(`(?<=uses: ${literal(repository)}@)\\S+`, 'g'), majorTag(version));
}

/** Returns the text of a document or a build file as it must be in the release `next`. */
function forRelease(text, previous, next) {
  const switched = text.replace(TWO_TEXTS, '$1');
  const named = withRepository(switched, previous.repository ?? PLACEHOLDER, next.repository);
  return withVersion(named, previous.version, next);
}

/** Whether `forRelease` applies to a file. The changelog describes earlier versions. */
function describesInstallation(path) {
  return /(\.md|pom\.xml|\.gradle|\.gradle\.kts)$/.test(path) && path !== 'CHANGELOG.md';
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

module.exports = { describesInstallation, forRelease, majorTag, withAbsoluteLinks };
