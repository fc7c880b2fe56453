/** Settings for tests. */
import { quorumSettings } from '../../src/broker/node-settings';
import { Settings } from '../../src/settings/settings';
import { TopicSettings } from '../../src/settings/topic-settings';

/** The settings of a node with these properties; all other settings have their defaults. */
export function testSettings(
  properties: Readonly<Record<string, string | number | boolean>> = {},
): Settings {
  const all = {
    'node.id': 1,
    'process.roles': 'broker,controller',
    'controller.listener.names': 'CONTROLLER',
    ...properties,
  };
  return new Settings(new Map(Object.entries(all).map(([name, value]) => [name, String(value)])));
}

export const DEFAULT_QUORUM_SETTINGS = quorumSettings(testSettings());

/** The settings of a topic for which these were set; all others have their defaults. */
export const topicSettings = (settings: Readonly<Record<string, string>> = {}): TopicSettings =>
  new TopicSettings({ topic: new Map(Object.entries(settings)) });
