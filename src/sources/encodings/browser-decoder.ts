// Takes the place of `decoder.ts` in bundles for browsers, through the field `browser` of package.json.
// Bundlers cannot drop iconv-lite's tables for Asian encodings, which every browser has already.

/**
 * The character of each byte in the DOS code pages and windows-1252, or U+FFFD. Each is given as its distance
 * from that of the byte before, because alphabets then compress well. The build takes them from iconv-lite.
 */
declare const CODE_PAGES: ReadonlyMap<string, readonly number[]>;

/** Returns whether the decoder knows an encoding by this name. */
export const hasDecoder = (name: string): boolean => decodeStrictly(name, new Uint8Array()) !== null;

/** Decodes bytes, or returns null if they are invalid. A byte-order mark stays in the text. */
export function decodeStrictly(encoding: string, bytes: Uint8Array): string | null {
  const distances = CODE_PAGES.get(encoding);
  if (distances) {
    const page: number[] = [];
    for (const distance of distances) page.push((page.at(-1) ?? 0) + distance);
    const text = new TextDecoder('utf-16le').decode(new Uint16Array(bytes).map((byte) => page[byte]!));
    return text.includes('\ufffd') ? null : text;
  }
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return null;
  }
}
