/** For suites that require Apache Kafka's log to have no errors. */

const EARLY_REGISTRATION =
  /^.* ERROR .*apiKey=(CONTROLLER|BROKER)_REGISTRATION,.*\n.*NotControllerException.*\n/gm;

/**
 * On a busy machine, a Kafka node can register with its own controller after the election, but
 * before that controller is active. It logs an error and tries again, whatever data it has.
 */
export const withoutEarlyRegistrations = (log: string): string =>
  log.replace(EARLY_REGISTRATION, '');
