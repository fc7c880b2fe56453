import { removeBusyMachineErrors } from '../../compat-tests/support/kafka-log';

const errorOf = (api: string, exception: string): string =>
  `12:48:00,398 ERROR kafka.server.ControllerApis - RequestHeader(apiKey=${api}, apiVersion=0)\n` +
  `java.util.concurrent.CompletionException: org.apache.kafka.common.errors.${exception}\n`;

test('a registration error is removed only if the controller was inactive', () => {
  const early = errorOf('CONTROLLER_REGISTRATION', 'NotControllerException');
  const others =
    errorOf('BROKER_REGISTRATION', 'InconsistentClusterIdException') +
    errorOf('CREATE_TOPICS', 'NotControllerException');
  expect(removeBusyMachineErrors(early + others + early)).toBe(others);
});

test("Kafka's report of a slow controller event does not count as an error", () => {
  const slow = '05:44 ERROR Exceptionally slow controller event handleCommit took 2923 ms.\n';
  const other = '05:45 ERROR Error while loading a log\n';
  expect(removeBusyMachineErrors(slow + other)).toBe(other);
});
