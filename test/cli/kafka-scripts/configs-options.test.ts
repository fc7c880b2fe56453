import { Arguments, defineValue } from '../../../src/cli/kafka-scripts/arguments';
import { parseConfigChanges } from '../../../src/cli/kafka-scripts/configs-options';

const options = { 'add-config': defineValue(''), 'delete-config': defineValue('') };

test.each(['a=1', 'a=', 'a=[]'])('rejects adding %s while deleting the same key', (addition) => {
  const args = new Arguments(['--add-config', addition, '--delete-config', 'a'], { options });
  expect(() => parseConfigChanges(args)).toThrow('a cannot be added and deleted at once');
});
