/** Records the requests that nodes send to each other, and lets chosen ones fail. */
import { Channel } from '../../src/client/channel';
import type { AnyApi } from '../../src/protocol/api';
import { decodeRequest, encodeBytes, withDefaults } from '../../src/protocol/codec/codec';
import { Reader } from '../../src/protocol/codec/reader';
import { type ErrorName, Errors } from '../../src/protocol/errors';
import { readRequestHeader, writeRequestFrame } from '../../src/protocol/header';

/** `disconnect` loses the request. An error name is the response, and the receiver sees nothing. */
export type Fault = 'disconnect' | ErrorName;

export interface SentRequest {
  /** The host and the port of the receiver. */
  readonly to: string;
  /** All fields, as the receiver decodes them. */
  readonly body: unknown;
}

interface Recording {
  readonly api: AnyApi;
  readonly clientId: string;
  readonly faults: Fault[];
  readonly requests: SentRequest[];
}

/** Create it before the nodes start. `jest.restoreAllMocks` removes it. */
export class SentRequests {
  readonly #clientIds = new WeakMap<Channel, string>();
  #recording: Recording | undefined;

  constructor() {
    const { connect } = Channel;
    jest.spyOn(Channel, 'connect').mockImplementation(async (context, options) => {
      const channel = await connect(context, options);
      this.#clientIds.set(channel, options.clientId);
      this.#intercept(channel);
      return channel;
    });
  }

  /**
   * Ends the previous recording. The returned list grows with each request of this API and client
   * id. The first of these requests fail with `faults`, in order.
   */
  record(api: AnyApi, clientId: string, faults: readonly Fault[] = []): readonly SentRequest[] {
    this.#recording = { api, clientId, faults: [...faults], requests: [] };
    return this.#recording.requests;
  }

  #intercept(channel: Channel): void {
    const send = channel.request.bind(channel);
    channel.request = async (api, requestedVersion, draft, options) => {
      const recording = this.#recording;
      if (recording?.api !== api || recording.clientId !== this.#clientIds.get(channel)) {
        return send(api, requestedVersion, draft, options);
      }
      const version =
        requestedVersion === 'newest' ? (channel.latestUsableVersion(api) ?? 0) : requestedVersion;
      const frame = encodeBytes((writer) => writeRequestFrame(writer, api, version, 0, '', draft));
      const { body } = decodeFrame(frame.subarray(LENGTH_BYTES));
      recording.requests.push({ to: `${channel.host}:${channel.port}`, body });
      const fault = recording.faults.shift();
      if (fault === 'disconnect') channel.close();
      if (fault === undefined || fault === 'disconnect') return send(api, version, draft, options);
      return withDefaults(api.response, api.errorResponse(body, Errors[fault], version)) as never;
    };
  }
}

const LENGTH_BYTES = 4;

/** Decodes a request without its length, which is also how an Envelope contains it. */
export function decodeFrame(bytes: Uint8Array) {
  const reader = new Reader(bytes);
  const { api, requestApiVersion: version, correlationId, clientId } = readRequestHeader(reader);
  const body = decodeRequest(api, version, reader);
  return { api: api.name, version, correlationId, clientId, body };
}
