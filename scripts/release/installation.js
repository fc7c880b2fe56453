/**
 * The installation instructions for a release, as Markdown. Each package comes from its registry if
 * the release publishes there, otherwise from GitHub, and before the first release from a clone.
 * support.js describes the fields of a release.
 */

const FENCE = '```';
const IN_PROJECT = 'Then run this in your project:';

const formatCode = (language, ...lines) => [FENCE + language, ...lines, FENCE].join('\n');
const isOnGitHub = ({ repository }) => repository !== null;
const getOwner = (repository) => repository.split('/')[0].toLowerCase();
const getSiteUrl = (repository) =>
  `https://${getOwner(repository)}.github.io/${repository.split('/')[1]}/`;
const getTarballName = ({ version }) => `ottla-${version}.tgz`;

/** The tag that follows the newest release of a major version. Users of the action name it. */
const getMajorTag = (version) => `v${version.split('.')[0]}`;

/**
 * Docker never looks for `localhost/ottla` on Docker Hub, where the name is not ours. The last part
 * is `ottla` in any repository, because ottla recognizes it in compose files.
 */
function getImage(release) {
  return isOnGitHub(release) ? `ghcr.io/${getOwner(release.repository)}/ottla` : 'localhost/ottla';
}

/** Testcontainers takes a tag for a version of Confluent's image, and requires 8 or higher. */
function listVersionedImages(release) {
  const image = getImage(release);
  return [`${image}:${release.version}`, `${image}:8${release.version}`];
}

function getDownloadUrl({ repository, version }, file) {
  return `https://github.com/${repository}/releases/download/v${version}/${file}`;
}

/** The documents are written before the workflow knows which systems pass their tests. */
function describeMissingSystems({ repository, version }) {
  const url = `https://github.com/${repository}/releases/tag/v${version}`;
  return `[The release's notes](${url}) say if one is missing.`;
}

function describeBuild(target) {
  return [
    'ottla has no release yet, so build it in a clone:',
    formatCode('sh', `npm ci && npm run package -- ${target}`),
  ];
}

function formatNpmCommands(release) {
  if (release.registries.npm) return formatCode('sh', 'npm install -D ottla');
  const file = getTarballName(release);
  const fetch = isOnGitHub(release)
    ? `curl -fsSLO ${getDownloadUrl(release, file)}`
    : `cp path/to/clone/release/${file} .`;
  // npm 12 refuses a dependency that is a URL, also in `npm ci`.
  return formatCode('sh', fetch, `npm install -D ./${file}`);
}

function describeNpm(release) {
  const steps = [
    'Install ottla in your project. In a new one, run `npm init -y` first.',
    formatNpmCommands(release),
  ];
  if (release.registries.npm) return steps;
  // GitHub's .gitignore for Node.js has *.tgz.
  const add = `git add -f ${getTarballName(release)}`;
  const advice = `Commit that file with \`${add}\`, because \`npm ci\` needs it.`;
  return isOnGitHub(release) ? [...steps, advice] : [...describeBuild('npm'), ...steps, advice];
}

/** Before the first release, there is no site, and the README begins with a clone. */
function describeTop(release) {
  if (!isOnGitHub(release)) return [];
  const siteUrl = getSiteUrl(release.repository);
  return [`Read [the documentation](${siteUrl}), or install ottla:`, formatNpmCommands(release)];
}

function describePip(release) {
  if (release.registries.pypi) return [formatCode('sh', 'pip install ottla')];
  const file = `ottla-${release.version}-py3-none-any.whl`;
  if (isOnGitHub(release)) {
    return [
      formatCode('sh', `pip install "ottla @ ${getDownloadUrl(release, file)}"`),
      'The quoted string also works in `requirements.txt`.',
    ];
  }
  return [
    ...describeBuild('wheel'),
    IN_PROJECT,
    formatCode('sh', `pip install path/to/clone/release/${file}`),
  ];
}

function describeMaven(release) {
  const { mavenGroup, version } = release;
  const dependency = formatCode(
    'xml',
    '<dependency>',
    `  <groupId>${mavenGroup}</groupId>`,
    '  <artifactId>ottla</artifactId>',
    `  <version>${version}</version>`,
    '  <scope>test</scope>',
    '</dependency>',
  );
  const gradle = `With Gradle, that is \`testImplementation("${mavenGroup}:ottla:${version}")\``;
  if (release.registries.maven) return [dependency, `${gradle}.`];
  return [
    ...describeLocalJar(release),
    'Add the dependency to your project:',
    dependency,
    `${gradle}, with \`mavenLocal()\` as the first repository.`,
  ];
}

function describeLocalJar(release) {
  const jar = `ottla-${release.version}.jar`;
  const pom = `ottla-${release.version}.pom`;
  const install = `mvn install:install-file -Dfile=${jar} -DpomFile=${pom}`;
  if (!isOnGitHub(release)) {
    return [
      ...describeBuild('jar'),
      'Then install the jar:',
      formatCode('sh', 'cd release', install),
    ];
  }
  const downloads = [jar, pom].map((file) => `curl -fsSLO ${getDownloadUrl(release, file)}`);
  return [
    'Install the jar in the local Maven repository of each machine, also in CI:',
    formatCode('sh', ...downloads, install),
  ];
}

function describeArchive(release) {
  const dir = `ottla-${release.version}-linux-x64`;
  const addToPath = [`export PATH="$PWD/${dir}:$PATH"`, 'ottla --version'];
  const systems =
    'Instead of `linux-x64`, you may need `linux-arm64`, or on macOS `darwin-arm64` or ' +
    '`darwin-x64`. For Windows, the name ends in `windows-x64.zip`.';
  if (isOnGitHub(release)) {
    const download = `curl -fsSL ${getDownloadUrl(release, `${dir}.tar.gz`)} | tar -xz`;
    const missing = describeMissingSystems(release);
    return [formatCode('sh', download, ...addToPath), `${systems} ${missing}`];
  }
  const unpack = `tar -xzf path/to/clone/release/${dir}.tar.gz`;
  return [...describeBuild('archive'), IN_PROJECT, formatCode('sh', unpack, ...addToPath), systems];
}

function describeImage(release) {
  const image = getImage(release);
  if (isOnGitHub(release)) {
    return [`The image for amd64 and arm64 is \`${image}\`. ${describeMissingSystems(release)}`];
  }
  const tags = [image, ...listVersionedImages(release)].map((tag) => `-t ${tag}`);
  return [
    'ottla has no release yet, so build the image in a clone:',
    formatCode('sh', `docker build ${tags.join(' ')} .`),
  ];
}

function describeCi(release) {
  if (isOnGitHub(release)) {
    return [
      "The action's tag follows the newest release of its major version, which before 1.0 can " +
        `include breaking changes. To stay on one release, write \`@v${release.version}\`.`,
    ];
  }
  return [
    'ottla has no release yet. Replace `OWNER/ottla` with your copy of the repository, and ' +
      '`localhost/ottla` with an image that you have pushed to your own registry.',
  ];
}

/** The keys are the names in `<!-- install: NAME -->`. Each function returns paragraphs. */
const INSTRUCTIONS = {
  top: describeTop,
  npm: describeNpm,
  pip: describePip,
  maven: describeMaven,
  archive: describeArchive,
  image: describeImage,
  ci: describeCi,
};

function describeInstallation(name, release) {
  if (Object.hasOwn(INSTRUCTIONS, name)) return INSTRUCTIONS[name](release).join('\n\n');
  const names = Object.keys(INSTRUCTIONS).join(', ');
  throw new Error(`There is no block "install: ${name}". Choose from: ${names}.`);
}

/**
 * The exact strings with which examples and build files refer to a release. A string comes before
 * those that are a part of it.
 */
function listReferences(release) {
  const { version, repository, registries, mavenGroup } = release;
  return [
    ...listVersionedImages(release),
    getImage(release),
    isOnGitHub(release) ? `${repository}@${getMajorTag(version)}` : 'OWNER/ottla@main',
    // If the project lacks the package, plain npx downloads whatever has that name on npm.
    registries.npm ? 'npx ottla' : 'npx --no-install ottla',
    `${mavenGroup}:ottla:${version}`,
    `<groupId>${mavenGroup}</groupId>`,
    `<ottla.version>${version}</ottla.version>`,
  ];
}

module.exports = {
  describeInstallation,
  getImage,
  getMajorTag,
  getOwner,
  listReferences,
  listVersionedImages,
};
