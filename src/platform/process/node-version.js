/**
 * Refuses a Node.js on which ottla would crash. This file is JavaScript that Node.js 12 can parse,
 * because `npm start` and `npm test` call it before they build anything.
 */

/**
 * Throws an error that names the supported versions. A few older ones work too, and are accepted:
 * the newest function that ottla cannot do without came with Node.js 20.16 and 22.3.
 */
function checkNodeVersion() {
  const { node, bun, deno } = process.versions;
  if (process.getBuiltinModule !== undefined || bun !== undefined || deno !== undefined) return;
  throw new Error(`ottla needs Node.js 20.19+ or 22.12+, but this is Node.js ${node}.`);
}

/** The same check for a command, which prints the message without a stack trace. */
function exitIfNodeIsTooOld() {
  try {
    checkNodeVersion();
  } catch (error) {
    process.stderr.write(`${error.message}\n`);
    process.exit(1);
  }
}

module.exports = { checkNodeVersion, exitIfNodeIsTooOld };
