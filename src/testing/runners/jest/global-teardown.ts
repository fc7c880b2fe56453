/**
 * Stops the brokers of tests that ran in Jest's main process. A user's own `globalTeardown`
 * replaces this one, and the brokers then exit with that process.
 */
export { stopBrokers as default } from '../worker-brokers';
