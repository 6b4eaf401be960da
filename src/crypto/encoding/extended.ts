import { type Codec, fixed } from './encoding.js';

const mark = Uint8Array.of(0x80, 0);
const markCodec = fixed(2, 'escape');

/**
 * A codec with one optional member more, which costs no byte where it is left out: it stands first, after 0x80 0x00, which
 * begins no minimal varint, no `u53`, and no `u16` that is a bank's index.
 * @param base no valid value of which begins with those two bytes
 */
export function extended<T, K extends keyof T>(
  name: K,
  member: Codec<NonNullable<T[K]>>,
  base: Codec<Omit<T, K>>,
): Codec<T> {
  return {
    write(writer, value) {
      const more = value?.[name];
      if (more) {
        markCodec.write(writer, mark);
        member.write(writer, more);
      }
      base.write(writer, value);
    },
    read: (reader) =>
      (reader.skips(mark) ? { [name]: member.read(reader), ...base.read(reader) } : base.read(reader)) as T,
  };
}
