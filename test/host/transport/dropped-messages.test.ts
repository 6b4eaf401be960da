import { expect, it } from 'vitest';
import { FrameReader, frameHeader } from '../../../src/host/transport/frames.js';

it('a reader that drops messages keeps none of their bytes, and still reads the frames after them', () => {
  const reader = new FrameReader(
    () => null,
    () => true,
  );
  const half = new Uint8Array(50_000).fill(1);
  const chunks = [frameHeader('message', 100_000), half, half, frameHeader('hello', 2), Uint8Array.of(7, 8)];
  expect(chunks.flatMap((chunk) => [...reader.read(chunk)])).toMatchObject([
    { kind: 'message', body: new Uint8Array(0) },
    { kind: 'hello', body: Uint8Array.of(7, 8) },
  ]);
});
