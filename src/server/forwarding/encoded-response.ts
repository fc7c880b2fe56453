/** A response that another node has encoded. Its header and body are sent unchanged. */
export class EncodedResponse {
  constructor(
    readonly bytes: Uint8Array,
    /** An injected fault: the frame has its full length, but only half of the bytes follow. */
    readonly isTruncated = false,
  ) {}
}
