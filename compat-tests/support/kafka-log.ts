/** For suites that require Apache Kafka's log to have no errors. */

/** A node can register with its own controller before that is active. It then tries again. */
const EARLY_REGISTRATION =
  /^.* ERROR .*apiKey=(CONTROLLER|BROKER)_REGISTRATION,.*\n.*NotControllerException.*\n/gm;
const SLOW_EVENT = /^.* ERROR .*Exceptionally slow controller event .*\n/gm;

/** Removes the errors that Kafka logs on a busy machine, whatever data it has. */
export const removeBusyMachineErrors = (log: string): string =>
  log.replace(EARLY_REGISTRATION, '').replace(SLOW_EVENT, '');
