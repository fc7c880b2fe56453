import fc from 'fast-check';
import { BufferPool } from '../../src/protocol/buffer-pool';
import { MalformedFrameError } from '../../src/protocol/errors';
import {
  FrameAssembler,
  HEADROOM_BYTES,
  keepFrame,
  READ_BYTES,
  SharedBuffer,
} from '../../src/protocol/frame-assembler';
import { seededRandom } from '../support/seeded-random';

const MAX_FRAME_BYTES = 100 * 1024 * 1024;

/** An assembler on a simulated connection. It keeps the delivered frames. */
class Harness {
  readonly frames: Buffer[] = [];
  readonly slabs = new BufferPool();
  readonly shared = new SharedBuffer();
  readonly assembler = new FrameAssembler(
    { shared: this.shared, buffers: this.slabs, maxFrameBytes: MAX_FRAME_BYTES },
    { onFrame: (buffer, start, end) => this.takes(buffer, start, end) },
  );
  /** Called after every frame; returns whether delivery continues. */
  wantsMore = () => true;
  #next = this.assembler.buffer();

  /** Receives bytes like a connection: fills the requested buffer, then requests another one. */
  bring(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length; ) {
      const piece = bytes.subarray(at, at + this.#next.length);
      this.#next.set(piece);
      at += piece.length;
      this.assembler.onReceived(piece.length);
      this.#next = this.assembler.buffer();
    }
  }

  private takes(buffer: Buffer, start: number, end: number): boolean {
    const frame = keepFrame(buffer, start, end);
    this.frames.push(frame);
    const wantsMore = this.wantsMore();
    // The frame must stay valid during the whole call.
    expect(buffer.compare(frame, 0, frame.length, start, end)).toBe(0);
    return wantsMore;
  }
}

function framed(body: Uint8Array): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(body.length);
  return Buffer.concat([length, body]);
}

/** Bytes with a period of 251, so that shifted bytes are detected. */
const body = (length: number): Buffer => Buffer.alloc(length, PATTERN);
const PATTERN = Buffer.from(Array.from({ length: 251 }, (_, i) => i));

test('delivers all frames unchanged, wherever the stream is split or delivery is paused', () => {
  const sizes = fc.oneof(
    fc.nat(40),
    fc.nat(3000),
    fc.constantFrom(HEADROOM_BYTES - 4, HEADROOM_BYTES, READ_BYTES, READ_BYTES + 1, 700_000),
  );
  fc.assert(
    fc.property(fc.array(sizes, { minLength: 1, maxLength: 12 }), fc.nat(), (lengths, seed) => {
      const below = seededRandom(seed);
      const bodies = lengths.map((length) => body(length));
      const stream = Buffer.concat(bodies.map(framed));
      const harness = new Harness();
      harness.wantsMore = () => below(3) > 0;
      for (let at = 0; at < stream.length; ) {
        const piece = 1 + below([3, 50, 70_000, 400_000][below(4)] as number);
        harness.bring(stream.subarray(at, at + piece));
        at += piece;
        if (below(3) === 0) harness.assembler.resume();
      }
      while (harness.assembler.isPaused) harness.assembler.resume();
      expect(harness.frames.length).toBe(bodies.length);
      expect(harness.frames.every((frame, i) => frame.equals(bodies[i] as Buffer))).toBe(true);
      expect(harness.assembler.bufferedBytes).toBe(0);
      expect(harness.slabs.allocatedBytes).toBe(0);
    }),
    { numRuns: 60, seed: 3 },
  );
});

test('delivers complete frames without copying, one after another', () => {
  const seen: { whole: boolean; start: number; end: number }[] = [];
  const shared = new SharedBuffer();
  const assembler = new FrameAssembler(
    { shared, buffers: new BufferPool(), maxFrameBytes: 1000 },
    {
      onFrame: (buffer, start, end) => {
        seen.push({ whole: buffer === shared.whole, start, end });
        return true;
      },
    },
  );
  const stream = Buffer.concat([framed(body(10)), framed(body(0)), framed(body(20))]);
  assembler.buffer().set(stream);
  assembler.onReceived(stream.length);
  const at = HEADROOM_BYTES;
  expect(seen).toEqual([
    { whole: true, start: at + 4, end: at + 14 },
    { whole: true, start: at + 18, end: at + 18 },
    { whole: true, start: at + 22, end: at + 42 },
  ]);
});

test.each([-1, -0x8000_0000, 1001, 0x7fff_ffff])('rejects a frame length of %i', (length) => {
  const harness = new Harness();
  harness.assembler.maxFrameBytes = 1000;
  const prefix = Buffer.alloc(4);
  prefix.writeInt32BE(length);
  expect(() => harness.bring(prefix)).toThrow(MalformedFrameError);
  harness.assembler.close();
  expect(harness.slabs.allocatedBytes).toBe(0);
});

test('accepts a frame of the maximum size', () => {
  const harness = new Harness();
  harness.assembler.maxFrameBytes = 1000;
  harness.bring(framed(body(1000)));
  expect(harness.frames).toEqual([body(1000)]);
});

test('memory grows with the received bytes, and a frame is not copied after its first 4 MiB', () => {
  const harness = new Harness();
  const prefix = Buffer.alloc(4);
  prefix.writeInt32BE(MAX_FRAME_BYTES);
  harness.bring(prefix);
  expect(harness.slabs.allocatedBytes).toBeLessThanOrEqual(1024);
  let came = 4;
  for (const piece of [1000, 60_000, 300_000, 1_000_000, 2_500_000]) {
    harness.bring(Buffer.alloc(piece));
    came += piece;
    expect(harness.slabs.allocatedBytes).toBeLessThanOrEqual(8 * came);
  }
  harness.bring(Buffer.alloc(500_000));
  expect(harness.slabs.allocatedBytes).toBeGreaterThanOrEqual(MAX_FRAME_BYTES);
  expect(harness.assembler.isInFrame).toBe(true);
  harness.assembler.close();
  expect(harness.slabs.allocatedBytes).toBe(0);
});

test('a frame of a few MiB is not copied after its first MiB', () => {
  const harness = new Harness();
  harness.bring(framed(Buffer.alloc(5_000_000)).subarray(0, 1_100_000));
  expect(harness.slabs.allocatedBytes).toBeGreaterThan(5_000_000);
});

test('buffers frames while delivery is paused, and then delivers them one by one', () => {
  const harness = new Harness();
  harness.wantsMore = () => false;
  harness.bring(Buffer.concat([1, 2, 3].map((length) => framed(body(length)))));
  expect(harness.frames).toEqual([body(1)]);
  expect(harness.assembler.isPaused).toBe(true);
  expect(harness.assembler.bufferedBytes).toBe(13);
  expect(harness.slabs.allocatedBytes).toBeGreaterThan(0);
  harness.assembler.resume();
  expect(harness.frames).toEqual([body(1), body(2)]);
  harness.assembler.resume();
  harness.assembler.resume();
  expect(harness.frames).toEqual([body(1), body(2), body(3)]);
  expect(harness.assembler.isPaused).toBe(false);
  expect(harness.slabs.allocatedBytes).toBe(0);
});

test('delivers and buffers nothing after the connection was closed while handling a frame', () => {
  for (const stream of [
    Buffer.concat([framed(body(5)), framed(body(6)), body(3)]),
    Buffer.concat([framed(body(5)), framed(body(200_000))]),
  ]) {
    const harness = new Harness();
    harness.wantsMore = () => {
      harness.assembler.close();
      return true;
    };
    harness.assembler.buffer().set(stream);
    harness.assembler.onReceived(stream.length);
    expect(harness.frames).toEqual([body(5)]);
    expect(harness.slabs.allocatedBytes).toBe(0);
  }
});

test('releases the buffer if the connection is closed while handling a buffered frame', () => {
  const harness = new Harness();
  harness.wantsMore = () => false;
  harness.bring(Buffer.concat([framed(body(5)), framed(body(6)), framed(body(7))]));
  harness.wantsMore = () => {
    harness.assembler.close();
    return true;
  };
  harness.assembler.resume();
  expect(harness.frames).toEqual([body(5), body(6)]);
  expect(harness.slabs.allocatedBytes).toBe(0);
});

test('in tests, a frame is overwritten as soon as it was handled', () => {
  const shared = new SharedBuffer();
  let lent: Buffer = Buffer.alloc(0);
  const assembler = new FrameAssembler(
    { shared, buffers: new BufferPool(), maxFrameBytes: 1000 },
    {
      onFrame: (buffer, start, end) => {
        expect(lent).toEqual(Buffer.alloc(lent.length, 0xdb));
        lent = buffer.subarray(start, end);
        expect(lent).toEqual(body(10));
        return true;
      },
    },
  );
  const bytes = Buffer.concat([framed(body(10)), framed(body(10))]);
  assembler.buffer().set(bytes);
  assembler.onReceived(bytes.length);
  expect(lent).toEqual(Buffer.alloc(10, 0xdb));
});

test('reuses buffers, but never for two connections at the same time', () => {
  const slabs = new BufferPool();
  const [first, second] = [slabs.allocate(2000), slabs.allocate(2000)];
  expect(first).not.toBe(second);
  expect(first).toHaveLength(2048);
  slabs.release(first);
  expect(slabs.allocatedBytes).toBe(2048);
  expect(slabs.allocate(1025)).toBe(first);
  const large = slabs.allocate(4 * 1024 * 1024);
  for (let i = 0; i < 20; i++) {
    slabs.release(large);
    expect(slabs.allocate(large.length) === large).toBe(true);
  }
  expect(slabs.allocate(5 * 1024 * 1024 + 1)).toHaveLength(6 * 1024 * 1024);
});

test('reuses small buffers after large ones have filled the pool', () => {
  const slabs = new BufferPool();
  const large = Array.from({ length: 20 }, () => slabs.allocate(1024 * 1024));
  for (const buffer of large) slabs.release(buffer);
  const small = slabs.allocate(2000);
  slabs.release(small);
  expect(slabs.allocate(2000) === small).toBe(true);
  const reused = large.filter(() => large.includes(slabs.allocate(1024 * 1024)));
  expect(reused.length).toBe(15);
});
