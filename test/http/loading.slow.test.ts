import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

test.each([false, true])(
  'HTTP and its router are loaded only for a port (control: %s)',
  (control) => {
    const script = `require(${JSON.stringify(join(__dirname, '../../dist'))})
    .startBroker({ control: ${control} })
    .then((broker) => broker.produce('orders', [{ value: 'tea' }], { timeout: 60000 }))
    .then(() => console.log(JSON.stringify({
      hasHttp: process.moduleLoadList.includes('NativeModule http'),
      hasRouter: Object.keys(require.cache).some((path) => path.includes('find-my-way')),
    })))`;
    const printed = execFileSync(process.execPath, ['-'], { input: script, encoding: 'utf8' });
    expect(JSON.parse(printed)).toEqual({ hasHttp: control, hasRouter: control });
  },
);
