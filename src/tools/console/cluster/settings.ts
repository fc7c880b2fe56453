/** The endpoint for the settings of a broker. */
import { describeConfigs } from '../../admin/configs';
import { integer } from '../arguments';
import { read } from '../endpoint';

/** Other brokers do not mark all secrets as sensitive, for example those of their plug-ins. */
const SECRET_NAME = /passw|secret|jaas|credentials?$|user\.info|[._](token|key)$/i;
const LOGIN_IN_URL = /(?<=:\/\/)[^/\s]*@/g;
const VALUE_IN_QUERY = /([?&][\w.-]+=)[^&\s]*/g;

const withoutSecrets = (value: string): string =>
  value.includes('://') ? value.replace(LOGIN_IN_URL, '…@').replace(VALUE_IN_QUERY, '$1…') : value;

/** `value` is null if the setting has none, or if it `isSecret`. */
export const brokerSettings = read('/cluster/settings', async ({ client }, { query }) => {
  const name = String(integer(query, 'node'));
  const settings = await describeConfigs(client, { type: 'broker', name });
  return settings.map(({ name, value, source, isSensitive }) => {
    const isSecret = isSensitive || SECRET_NAME.test(name);
    const shown = isSecret || value === null ? null : withoutSecrets(value);
    return { name, value: shown, source, isSecret };
  });
});
