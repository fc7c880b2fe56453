/** Lists Stryker's mutants, and formats them and their results. */
const { readFileSync } = require('node:fs');
const { relative, resolve } = require('node:path');

/**
 * Stryker selects ranges of the source, and a range may have several mutants. The test runner
 * returns this error for those that the seed did not select.
 */
const NOT_SAMPLED = 'not in the sample';
const MAX_CODE_LENGTH = 110;
const SILENT_LOGGER = { isDebugEnabled: () => false, debug() {}, info() {}, warn() {} };

/** Returns all mutants of these files. Their lines and columns count from 0. */
async function listMutants(paths) {
  const { Instrumenter } = await import('@stryker-mutator/instrumenter');
  const files = paths.map((path) => ({
    name: resolve(path),
    content: readFileSync(path, 'utf8'),
    mutate: true,
  }));
  // Stryker lists an ignored mutant too, but saves the work of generating its code.
  const ignorers = [{ shouldIgnore: () => 'only listed' }];
  const options = { plugins: null, excludedMutations: [], ignorers };
  const { mutants } = await new Instrumenter(SILENT_LOGGER).instrument(files, options);
  return mutants;
}

/** Returns the location as Stryker's option `mutate` takes it, with lines that count from 1. */
function formatRange({ fileName, location: { start, end } }) {
  return `${fileName}:${start.line + 1}:${start.column}-${end.line + 1}:${end.column}`;
}

/** Identifies a mutant. Its `id` cannot, because that depends on which other mutants there are. */
function describeMutant(mutant) {
  return `${formatRange(mutant)} ${mutant.replacement}`;
}

const isSampled = (result) => result.statusReason !== NOT_SAMPLED;

/** Formats the result of a mutant. In a result, lines and columns count from 1. */
function formatResult({ status, statusReason, testsCompleted, fileName, location, replacement }) {
  const { start, end } = location;
  const heading = `${status.padEnd(8)} ${relative('.', fileName)}:${start.line}:${start.column}`;
  if (status === 'Killed' || status === 'RuntimeError') return `${heading}: ${statusReason}`;

  const lines = readFileSync(fileName, 'utf8').split('\n');
  const lastLine = lines[end.line - 1].slice(0, end.column - 1);
  const original = [...lines.slice(start.line - 1, end.line - 1), lastLine]
    .join('\n')
    .slice(start.column - 1);
  const remark = testsCompleted === 0 ? ' (no test runs this code)' : '';
  return `${heading}${remark}\n  - ${shorten(original)}\n  + ${shorten(replacement)}`;
}

function shorten(code) {
  const line = code.replace(/\s+/g, ' ');
  return line.length > MAX_CODE_LENGTH ? `${line.slice(0, MAX_CODE_LENGTH)}…` : line;
}

/** Returns the score as a sentence. Throws if the tests could not be run for some mutant. */
function summarize(allResults) {
  const results = allResults.filter(isSampled);
  const count = (status) => results.filter((result) => result.status === status).length;
  const detected = count('Killed') + count('Timeout');
  const untested = results.length - detected - count('Survived');
  if (untested > 0) throw new Error(`${untested} of ${results.length} mutants were not tested.`);
  return (
    `The tests detected ${detected} of ${results.length} mutants, ` +
    `${count('Timeout')} of them by a timeout.`
  );
}

module.exports = {
  describeMutant,
  formatRange,
  formatResult,
  isSampled,
  listMutants,
  NOT_SAMPLED,
  summarize,
};
