/** Publishes what needs no account but GitHub: the release, the action's tag and the image. */
const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const { join } = require('node:path');
const { writeChecksums } = require('../package-checksums');
const {
  describeInstallation,
  getImage,
  getMajorTag,
  listVersionedImages,
} = require('./installation');
const { git, latest, read, root, run, variable } = require('./support');

const { repository, version } = latest;
const TAG = `v${version}`;
const RELEASE_DIR = join(root, 'release');
const SECTIONS = {
  'Node.js': 'npm',
  Python: 'pip',
  Java: 'maven',
  'Other languages': 'archive',
  Docker: 'image',
};

/**
 * Whether this is the highest version among the tags that start with `prefix`. The rerun of an old
 * release must not move the image's tag `latest` or the action's tag back.
 */
function isHighestVersion(prefix = 'v') {
  const tags = git('ls-remote', '--tags', '--refs', '--sort=-v:refname', 'origin', `${prefix}*`);
  return /refs\/tags\/(v\d+\.\d+\.\d+)$/m.exec(tags)?.[1] === TAG;
}

/** The workflow builds the image only for the processors on which the tests have passed. */
const listImageArchitectures = () => JSON.parse(variable('IMAGE_ARCHITECTURES'));

/** The workflow provides the archive of a system only if its job has passed. */
function listMissingParts() {
  const files = fs.readdirSync(RELEASE_DIR);
  const archives = read('packages/node.properties')
    .match(/^[\w-]+(?=\.package=)/gm)
    .map((system) => system.replace('win32', 'windows'))
    .filter((system) => !files.some((name) => name.startsWith(`ottla-${version}-${system}.`)))
    .map((system) => `the archive for \`${system}\``);
  return listImageArchitectures().includes('arm64')
    ? archives
    : [...archives, 'the image for `arm64`'];
}

function describeMissingParts() {
  const parts = listMissingParts();
  if (parts.length === 0) return [];
  return [
    '### Missing from this release',
    'The following did not pass the tests on their systems, so they are not published:',
    parts.map((part) => `- ${part}`).join('\n'),
    'The packages for Node.js, Python and Java need no archive, but may fail on those systems too.',
  ];
}

/** The notes name no registry, so that their commands work even if a registry fails. */
function formatNotes() {
  const sections = Object.entries(SECTIONS).flatMap(([heading, name]) => [
    `### ${heading}`,
    describeInstallation(name, { ...latest, registries: {} }),
  ]);
  const changelog = `https://github.com/${repository}/blob/${TAG}/CHANGELOG.md`;
  return [`See [the changelog](${changelog}).`, ...describeMissingParts(), ...sections].join(
    '\n\n',
  );
}

/** Returns `published`, `draft` or `missing`. */
function readReleaseState() {
  const args = ['release', 'view', TAG, '--json', 'isDraft'];
  const { status, stdout, stderr, error } = spawnSync('gh', args, { cwd: root, encoding: 'utf8' });
  if (status === 0) return JSON.parse(stdout).isDraft ? 'draft' : 'published';
  if (stderr?.includes('release not found')) return 'missing';
  throw new Error(`Cannot read the release ${TAG}: ${error?.message ?? stderr}`);
}

/** It never replaces a published file, because users have its hash in their lock files. */
function createRelease() {
  const state = readReleaseState();
  if (state === 'published') return console.log(`GitHub has ${version} already.`);
  // gh uploads into a draft and then publishes it, so a cancelled job can leave one behind.
  if (state === 'draft') run('gh', ['release', 'delete', TAG, '--yes']);
  writeChecksums(RELEASE_DIR);
  const files = fs.readdirSync(RELEASE_DIR).map((name) => join(RELEASE_DIR, name));
  const options = ['--verify-tag', `--latest=${isHighestVersion()}`, `--notes=${formatNotes()}`];
  run('gh', ['release', 'create', TAG, ...options, ...files]);
}

function moveActionTag() {
  const majorTag = getMajorTag(version);
  if (!isHighestVersion(`${majorTag}.`)) return console.log(`${majorTag} has a newer version.`);
  git('push', '--force', 'origin', `HEAD:refs/tags/${majorTag}`);
}

/** Joins the images that the workflow has built for each architecture. */
function tagImage() {
  const image = getImage(latest);
  const tags = listVersionedImages(latest);
  if (isHighestVersion()) tags.push(`${image}:latest`);
  const options = tags.flatMap((tag) => ['--tag', tag]);
  const sources = listImageArchitectures().map((arch) => `${image}:${version}-${arch}`);
  run('docker', ['buildx', 'imagetools', 'create', ...options, ...sources]);
}

module.exports = { createRelease, moveActionTag, tagImage };
