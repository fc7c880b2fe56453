import { run } from './running';

test.each([
  ['rpk topic consume t -n 1', 'topic consume'],
  ['rpk topic produce t -p', 'topic produce'],
  ['rpk topic -o end consume t', 'topic consume'],
  ['rpk --config rpk.yaml group describe g --print-summary', 'group describe'],
  ['rpk --tls-enabled --profile=a group list', 'group list'],
  ['rpk acl user create bob --new-password secret', 'acl user'],
  ['rpk version --short', 'version'],
  ['kafka-cluster unregister --id 1', 'unregister'],
  ['kafka-metadata-quorum -b kafka:9092 remove-controller -i 1', 'remove-controller'],
  ['kafka-features feature-dependencies --all', 'feature-dependencies'],
  ['kafka-storage version-mapping --release-version', 'version-mapping'],
  ['ub render-properties --security a', 'render-properties'],
])('%s is refused for its command, and not for an option', async (line, command) => {
  const { exitCode, stderr } = await run(line);
  expect(exitCode).toBe(1);
  expect(stderr).toMatch(new RegExp(`ottla supports .*, but not '${command}'`));
});

test.each([
  ['rpk topic list --regex', 'does not support --regex'],
  ['rpk --config rpk.yaml topic list', 'does not support --config'],
  ['rpk --tls-enabled cluster info', 'does not support --tls-enabled'],
  ['rpk --version', 'does not support --version'],
  ['kafka-cluster cluster-id --id 1', 'id is not a recognized option'],
  ['kafka-cluster -b kafka:9092', 'name a command: cluster-id'],
  ['kafka-storage info secret', 'unexpected argument\n'],
  ['kafka-storage -S SCRAM-SHA-256=[name=a, password=secret] format', 'unexpected argument\n'],
  [
    'kafka-storage -S SCRAM-SHA-256=[name=a,password=one two three] format',
    'unexpected argument\n',
  ],
])('%s is refused with: %s', async (line, message) => {
  expect(await run(line)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(message) });
});
