/**
 * Builds ottla when a project installs it from a git URL, because git has no dist/. npm also runs
 * this script after `npm ci` in a clone, which needs no build and would take much longer with one.
 */
const { execSync } = require('node:child_process');

const { npm_config_user_agent: agent = '', npm_package_resolved: origin } = process.env;
// npm names the origin only of a package that it packs or installs. Others give no such hint.
const isClone = agent.startsWith('npm/') && origin === undefined;
if (!isClone) execSync('npm run --silent build', { stdio: 'inherit' });
