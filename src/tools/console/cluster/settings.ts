/** The endpoint for the settings of a broker. It hides every value that may contain a secret. */
import { describeConfigs } from '../../admin/configs';
import { readInteger } from '../arguments';
import { defineRead } from '../endpoint';

/** Other brokers do not mark all secrets as sensitive, for example those of their plug-ins. */
const SECRET_NAME = /passw|secret|jaas|credentials?$|user\.info|[._](token|key)$/i;
/** Matches `user:password@` after the scheme of a URL. */
const LOGIN_IN_URL = /(?<=:\/\/)[^/\s]*@/g;
/** Matches a parameter in the query of a URL, and captures everything before its value. */
const QUERY_PARAMETER = /([?&][\w.-]+=)[^&\s]*/g;

/** Lists the settings of the broker `node`. A `value` is null if it is unset or `isSecret`. */
export const brokerSettings = defineRead('/cluster/settings', async ({ client }, { query }) => {
  const nodeId = readInteger(query, 'node');
  const settings = await describeConfigs(client, { type: 'broker', name: String(nodeId) });
  return settings.map(({ name, value, source, isSensitive }) => {
    const isSecret = isSensitive || SECRET_NAME.test(name);
    const visibleValue = isSecret || value === null ? null : redactUrls(value);
    return { name, value: visibleValue, source, isSecret };
  });
});

/** Hides the logins and the query values of all URLs in the value of a setting. */
function redactUrls(value: string): string {
  if (!value.includes('://')) return value;
  return value.replace(LOGIN_IN_URL, '…@').replace(QUERY_PARAMETER, '$1…');
}
