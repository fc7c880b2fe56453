/** Suggests the setting that was probably meant by an unknown name. */
import { closest } from '../base/closest';
import { BROKER_SETTINGS } from './broker-settings';
import { settingOfListener } from './listener-settings';
import { TOPIC_SETTINGS } from './topic-settings';

/** The broker setting behind a topic setting of that name, or else the one spelled most alike. */
export function closestSetting(name: string): string {
  const ofListener = settingOfListener(name);
  if (ofListener !== undefined) {
    return name.slice(0, -ofListener.length) + closestSetting(ofListener);
  }
  const [sameForTopics] = TOPIC_SETTINGS.get(name)?.synonyms ?? [];
  if (sameForTopics !== undefined) return sameForTopics.name;
  return closest(
    name,
    BROKER_SETTINGS.definitions.map((setting) => setting.name),
  );
}
