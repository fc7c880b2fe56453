import type { AnyApi } from '../../../src/protocol/api';
import * as apis from '../../../src/protocol/apis/all';
import { encodeBytes, withDefaults } from '../../../src/protocol/codec/codec';
import { writeResponseFrame } from '../../../src/protocol/header';
import { isPresent } from '../../../src/protocol/schema';
import { EncodedResponse } from '../../../src/server/forwarding/encoded-response';
import { throttleTimeOf, withThrottleTime } from '../../../src/server/quotas/throttle-time';

const SIZE_PREFIX_BYTES = 4;
const FORWARDED_APIS = Object.values<AnyApi>(apis).filter(
  (api) => api.isForwardable && 'throttleTimeMs' in api.response.shape,
);

function encode(api: AnyApi, version: number, response: unknown): EncodedResponse {
  if (response instanceof EncodedResponse) return response;
  const fields = withDefaults(api.response, response as never);
  const frame = encodeBytes((writer) => writeResponseFrame(writer, api, version, 1, fields));
  return new EncodedResponse(frame.subarray(SIZE_PREFIX_BYTES));
}

test.each(FORWARDED_APIS)('the throttle time of a forwarded $name is read and replaced', (api) => {
  const field = api.response.shape.throttleTimeMs;
  for (let version = api.servedVersions[0]; version <= api.servedVersions[1]; version++) {
    const hasField = field !== undefined && isPresent(field.spec, version);
    const forwarded = encode(api, version, { throttleTimeMs: 5 });
    expect(throttleTimeOf(api, version, forwarded)).toBe(hasField ? 5 : 0);
    const throttled = withThrottleTime(api, version, forwarded, 9);
    expect(encode(api, version, throttled)).toEqual(encode(api, version, { throttleTimeMs: 9 }));
  }
});
