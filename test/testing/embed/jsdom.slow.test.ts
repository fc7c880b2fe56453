/**
 * Runs the tests of `startBroker` in jsdom, where built-in objects come from two realms and some
 * globals of Node are missing.
 *
 * @jest-environment jsdom
 */
import './dispose-symbols';
import './start-broker.test';
import './start-cluster.test';
import '../../tools/endpoints/port.slow.test';
import './fake-timers.slow.test';
