/** A response that another node has encoded. Its header and body are sent unchanged. */
import type { Writer } from '../../protocol/codec/writer';
import { writeEncodedFrame } from '../../protocol/header';

export class EncodedResponse {
  constructor(readonly bytes: Uint8Array) {}

  writeFrame(writer: Writer): void {
    writeEncodedFrame(writer, this.bytes);
  }
}
