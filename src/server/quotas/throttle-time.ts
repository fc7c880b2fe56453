/** The field `throttleTimeMs` of responses, also of those that another node has encoded. */
import type { AnyApi } from '../../protocol/api';
import { Reader } from '../../protocol/codec/reader';
import { readResponseHeader } from '../../protocol/header';
import { isPresent } from '../../protocol/schema';
import { EncodedResponse } from '../forwarding/encoded-response';
import { decodeForwarded } from '../response-errors';

export function throttleTimeOf(api: AnyApi, version: number, response: unknown): number {
  if (!(response instanceof EncodedResponse)) {
    return (response as { readonly throttleTimeMs?: number } | undefined)?.throttleTimeMs ?? 0;
  }
  const at = positionIn(response, api, version);
  if (at !== undefined) return Buffer.from(response.bytes).readInt32BE(at);
  return throttleTimeOf(api, version, decodeForwarded(api, version, response));
}

/** The response with this throttle time, or unchanged if it has no such field. */
export function withThrottleTime(
  api: AnyApi,
  version: number,
  response: unknown,
  throttleTimeMs: number,
): unknown {
  if (response === undefined || !('throttleTimeMs' in api.response.shape)) return response;
  if (!(response instanceof EncodedResponse)) return { ...response, throttleTimeMs };
  const at = positionIn(response, api, version);
  if (at === undefined) {
    const decoded = decodeForwarded(api, version, response);
    return decoded === undefined ? response : { ...decoded, throttleTimeMs };
  }
  const bytes = Buffer.from(response.bytes);
  bytes.writeInt32BE(throttleTimeMs, at);
  return new EncodedResponse(bytes);
}

/**
 * Most forwarded responses start with the throttle time, so they need not be decoded. Returns
 * undefined for the others, such as those for delegation tokens, which end with it.
 */
function positionIn({ bytes }: EncodedResponse, api: AnyApi, version: number): number | undefined {
  const [name, field] = Object.entries(api.response.shape)[0] ?? [];
  if (name !== 'throttleTimeMs' || field === undefined || !isPresent(field.spec, version)) {
    return undefined;
  }
  const reader = new Reader(bytes);
  readResponseHeader(reader, api, version);
  return reader.position;
}
