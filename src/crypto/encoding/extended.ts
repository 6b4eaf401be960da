import { type Codec, fixed } from './encoding.js';

/** Begins no minimal varint, no `u53`, and no `u16` that is a bank's index. */
const ESCAPE = Uint8Array.of(0x80, 0);
const escapeCodec = fixed(ESCAPE.length, 'escape');

/**
 * A codec with one optional member more, which costs no byte where it is left out: it stands first, after 0x80 0x00.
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
        escapeCodec.write(writer, ESCAPE);
        member.write(writer, more);
      }
      base.write(writer, value);
    },
    read: (reader) =>
      (reader.skips(ESCAPE) ? { [name]: member.read(reader), ...base.read(reader) } : base.read(reader)) as T,
  };
}
