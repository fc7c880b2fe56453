/** Checks that individually valid settings are consistent with each other. */

import { OperatorError } from '../base/operator-error';
import type { BrokerSettingName as Name } from '../settings/broker-settings';
import { cordonProblem } from '../settings/cordoned-dirs';
import { assignorNames } from '../settings/group-settings';
import { GROUP_BOUNDS } from '../settings/group-values';
import { ignoredSecurityProblem } from '../settings/ignored-security';
import { mappedProtocols, parseEndpoint, securityProtocolOf, usesTls } from '../settings/listeners';
import type { Settings } from '../settings/settings';
import { staticVoters } from './node-settings';

/** Throws OperatorError. */
export function checkSettings(settings: Settings): void {
  for (const [name, text] of settings.properties) {
    const ignored = ignoredSecurityProblem(name, text, settings.properties);
    if (ignored !== undefined) throw new OperatorError(ignored);
  }
  checkClientAuth(settings);
  checkRetention(settings);
  checkQuorum(settings);
  const dirs = settings.get('log.dirs') ?? settings.get('log.dir');
  const problem = cordonProblem(settings.get('cordoned.log.dirs'), dirs);
  if (problem !== undefined) throw new OperatorError(problem);
  checkAssignors(settings);
  checkGroupLimits(settings);
}

/** Checks this node's roles against the quorum settings. */
function checkQuorum(settings: Settings): void {
  const { nodeId } = settings;
  const voters = staticVoters(settings);
  const isVoter = voters.some(({ id }) => id === nodeId);
  if (settings.hasRole('controller')) {
    if (voters.length === 0 || isVoter) return;
    throw new OperatorError(
      `process.roles includes controller, but controller.quorum.voters has no node ${nodeId}: ` +
        'add this node to the voters.',
    );
  }
  if (isVoter) {
    throw new OperatorError(
      `process.roles lacks controller, but controller.quorum.voters has node ${nodeId}: ` +
        'give this broker a node.id of its own.',
    );
  }
  if (voters.length === 0 && settings.get('controller.quorum.bootstrap.servers').length === 0) {
    throw new OperatorError(
      'A broker must know its controllers: set controller.quorum.bootstrap.servers, or ' +
        'controller.quorum.voters for a static quorum.',
    );
  }
  if (settings.get('controller.quorum.auto.join.enable')) {
    throw new OperatorError(
      'controller.quorum.auto.join.enable requires controller in process.roles.',
    );
  }
}

/** Of the three settings for the retention time, only the effective one is checked. */
function checkRetention(settings: Settings): void {
  const names = ['log.retention.ms', 'log.retention.minutes', 'log.retention.hours'] as const;
  const inForce = names.find((name) => settings.get(name) !== null);
  if (inForce === undefined || settings.get(inForce) !== 0) return;
  throw new OperatorError(
    `${inForce} is 0: set it to at least 1, or to -1 to keep records forever.`,
  );
}

function checkAssignors(settings: Settings): void {
  const assignors = assignorNames(settings.get('group.consumer.assignors'));
  if (assignors.length === 0 || assignors.some((name) => name !== 'uniform' && name !== 'range')) {
    throw new OperatorError(
      `group.consumer.assignors is '${assignors}': list uniform, range or both.`,
    );
  }
  const ofShares = assignorNames(settings.get('group.share.assignors'));
  if (ofShares.join() !== 'simple') {
    throw new OperatorError(`group.share.assignors is '${ofShares}': set it to simple.`);
  }
  const ofStreams = assignorNames(settings.get('group.streams.assignors'));
  if (ofStreams.join() !== 'sticky') {
    throw new OperatorError(`group.streams.assignors is '${ofStreams}': set it to sticky.`);
  }
}

function checkGroupLimits(settings: Settings): void {
  for (const kind of ['consumer', 'share', 'streams'] as const) {
    const interval = `group.${kind}.heartbeat.interval.ms` as const;
    const timeout = `group.${kind}.session.timeout.ms` as const;
    if (settings.get(interval) < settings.get(timeout)) continue;
    throw new OperatorError(
      `${interval} is ${settings.get(interval)}: it must be less than ` +
        `${timeout}, which is ${settings.get(timeout)}.`,
    );
  }
  // Unlike in Kafka, a test can shorten a time without also changing the default of its limit.
  const checksDefaults = !settings.isLenient('intervals-beyond-limits');
  const check = (name: string, limit: string | undefined, sign: 1 | -1): void => {
    if (limit === undefined || !(checksDefaults || settings.isSet(limit as Name))) return;
    const [value, bound] = [settings.get(name as Name), settings.get(limit as Name)];
    // A setting that ottla ignores has no value.
    if (value === undefined || bound === undefined) return;
    if (sign * (Number(value) - Number(bound)) <= 0) return;
    throw new OperatorError(`${name} is ${value}, but ${limit} is ${bound}: change one.`);
  };
  for (const { ofBroker, min, max } of GROUP_BOUNDS) {
    check(ofBroker, min, -1);
    check(ofBroker, max, 1);
  }
  // Each member needs a session on each broker.
  check('group.share.max.share.sessions', 'group.share.max.size', -1);
}

/**
 * With a wrong name in the prefix, the listener that was meant would accept clients without a
 * certificate. Nodes can share their settings, so it is enough if another node has the listener.
 */
function checkClientAuth(settings: Settings): void {
  const known = mappedProtocols(settings).map(({ name }) => name);
  const own = settings.get('listeners').map((text) => parseEndpoint('listeners', text).name);
  for (const [name, text] of settings.properties) {
    const listener = /^listener\.name\.([^.]+)\.ssl\.client\.auth$/.exec(name)?.[1]?.toUpperCase();
    if (listener === undefined || known.includes(listener) || /^(none)?$/i.test(text.trim()))
      continue;
    const withTls = own.filter((one) => usesTls(securityProtocolOf(settings, one)));
    if (withTls.length === 0) continue;
    throw new OperatorError(
      `${name} would have no effect, because listener.security.protocol.map has no listener ` +
        `${listener}: use the name of ${withTls.join(' or ')} in lower case.`,
    );
  }
}
