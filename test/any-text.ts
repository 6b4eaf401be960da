import fc from 'fast-check';

const FIRST_SURROGATE = 0xd800;
const SURROGATES = 0x800;

function indexOf(character: unknown): number {
  if (typeof character !== 'string' || !character.isWellFormed() || [...character].length !== 1)
    throw new Error('not one code point');
  const point = character.codePointAt(0)!;
  return point < FIRST_SURROGATE ? point : point - SURROGATES;
}

const unit = fc
  .integer({ min: 0, max: 0x10ffff - SURROGATES })
  .map((index) => String.fromCodePoint(index < FIRST_SURROGATE ? index : index + SURROGATES), indexOf);

/**
 * Returns an arbitrary of well-formed texts from all of Unicode. The unit `binary` of fast-check gives the same texts, but
 * first builds a table of a million characters, which takes a second and stays in memory.
 */
export const anyText = (limits: { readonly maxLength?: number } = {}): fc.Arbitrary<string> =>
  fc.string({ ...limits, unit });
