import type { Input, Kind, OptionalCheck, Vector } from '../vectors.js';

/** Returns a list of vectors of one kind, and the functions that add to it. The facts are filled in later. */
export function vectorsOf(kind: Kind) {
  const vectors: Vector[] = [];
  const add = (
    name: string,
    verdict: Omit<Vector, 'name' | 'kind' | 'input'>,
    input: Input,
    needs: OptionalCheck[],
  ) => {
    vectors.push({ name: `${kind}/${name}`, kind, ...verdict, ...(needs.length > 0 && { needs }), input });
  };
  const invalid =
    (wellSigned: boolean) =>
    (name: string, code: string, reason: string, input: Input, ...needs: OptionalCheck[]) =>
      add(name, { valid: false, reason, code, wellSigned }, input, needs);
  return {
    vectors,
    valid: (name: string, description: string, input: Input, ...needs: OptionalCheck[]) =>
      add(name, { valid: true, description }, input, needs),
    /** Adds an invalid vector in which every signature is genuine. */
    wellSigned: invalid(true),
    /** Adds an invalid vector with a false signature or a damaged form. */
    damaged: invalid(false),
  };
}

/** Replaces `count` bytes of a document's canonical bytes, from `offset` on. */
export const spliced = <D extends { canonical: string }>(
  document: D,
  offset: number,
  count: number,
  hex: string,
): D => ({
  ...document,
  canonical: document.canonical.slice(0, 2 * offset) + hex + document.canonical.slice(2 * (offset + count)),
});

/** Returns the compressed point at infinity of BLS12-381, of 48 or 96 bytes. */
export const infinity = (length: number): Uint8Array => new Uint8Array(length).with(0, 0xc0);
