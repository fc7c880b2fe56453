/** The settings of a node that is its own controller. */
import { completeSingleNode, withDefaultListener } from '../../src/broker/plan/complete-plans';
import { planOf, toSettings } from '../../src/broker/plan/node-plan';

/** It listens on 9092 and has its data in /data. `settings` come before the defaults are added. */
export function singleNodeProperties(host = 'localhost', settings: Record<string, string> = {}) {
  const given = planOf(new Map(Object.entries({ 'log.dirs': '/data', ...settings })));
  const plan = withDefaultListener(given, { host, port: 9092 });
  return toSettings(completeSingleNode(plan, { controllerPort: () => 9093 }));
}
