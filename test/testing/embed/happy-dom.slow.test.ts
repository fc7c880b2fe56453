/**
 * Runs the tests of `startBroker` in happy-dom, where built-in objects come from two realms and
 * some globals of Node are missing.
 *
 * @jest-environment @happy-dom/jest-environment
 */
import './dispose-symbols';
import './start-broker.test';
import './fake-timers.slow.test';
