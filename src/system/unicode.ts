// Byte-order marks, and the decoding of files that cannot declare an encoding, such as those of settings.

/** Returns the encoding that a byte-order mark at the start of the bytes names, or null if there is none. */
export function markedEncoding([first, second, third]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' | null {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  return first === 0xef && second === 0xbb && third === 0xbf ? 'utf-8' : null;
}

/** Decodes bytes as their byte-order mark says, or else as UTF-8. Returns null if they are invalid. */
export function decodeUnicode(bytes: Uint8Array): string | null {
  try {
    return new TextDecoder(markedEncoding(bytes) ?? 'utf-8', { fatal: true }).decode(bytes);
  } catch {
    // The decoder's error is dropped, because it may show bytes of a secret file.
    return null;
  }
}
