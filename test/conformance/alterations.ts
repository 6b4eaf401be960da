// Alters the valid conformance vectors at random, to give two verifiers documents that neither author has thought of.
import { createHash } from 'node:crypto';
import { fromHex, isBytes, toHex } from '../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../src/crypto/encoding/encoding.js';
import { leafHash, nodeHash } from '../../src/crypto/merkle/layers.js';
import { unlessRefused } from '../../src/errors/error.js';
import {
  type ManifestDocument,
  manifestDocument,
  type ReceiptDocument,
  type SealDocument,
  sealDocument,
} from '../../src/protocol/index.js';
import { readSeal } from '../../src/protocol/model/seal/documents.js';
import {
  readReconfiguration,
  reconfigurationDocument,
} from '../../src/protocol/model/seal/reconfiguration-document.js';
import { type Seal, sealCodec } from '../../src/protocol/model/seal/seal.js';
import type { Consortium } from '../../src/virtual/consortium.js';
import { Random } from '../../src/virtual/random.js';
import {
  basic,
  four,
  guarded,
  owned,
  pair,
  range,
  signLink,
  signManifest,
  signSeal,
  solo,
  suite,
  ten,
  three,
  typed,
  valueOfSeal,
} from './signing.js';
import { type Input, isObject, type Question } from './vectors.js';

const CONSORTIA = new Map(
  [basic, four, guarded, owned, pair, solo, ten, three, typed].map((each) => [
    toHex(each.manifest.consortiumId),
    each,
  ]),
);

/** Returns the consortium of a manifest, seal or receipt, if its secret keys are known. */
const signersOf = (document: unknown) => CONSORTIA.get((document as ManifestDocument).consortiumId);

const isHex = (value: unknown): value is string =>
  typeof value === 'string' && value.length >= 64 && /^[0-9a-f]+$/.test(value);

function flipBit(bytes: Uint8Array, random: Random, within = bytes.length): Uint8Array {
  const at = random.int(within);
  return bytes.with(at, bytes[at]! ^ (1 << random.int(8)));
}

/** Flips a bit, or replaces, inserts or removes bytes. */
function alterHex(hex: string, random: Random): string {
  if (random.chance(0.6)) return toHex(flipBit(fromHex(hex), random));
  const at = 2 * random.int(hex.length / 2 + 1);
  const removed = random.pick([0, 2, 2, hex.length]);
  return hex.slice(0, at) + random.pick(['', '00', '01', '80', '8000', 'ff']) + hex.slice(at + removed);
}

function alterList<T>(list: readonly T[], random: Random): T[] {
  if (list.length === 0) return [];
  const at = random.int(list.length);
  return random.pick([list.toSpliced(at, 1), list.toSpliced(at, 0, list[at]!), random.shuffle(list)]);
}

/** Returns a similar value of the same type. */
function nearby(value: unknown, random: Random): unknown {
  if (typeof value === 'boolean') return !value;
  if (typeof value === 'number') return random.pick([value + 1, value - 1, 0, value + 128, value + 2 ** 32]);
  if (typeof value === 'string') {
    // A lenient UTF-8 encoder turns a lone surrogate into U+FFFD.
    const respelt = [value.toUpperCase(), value.normalize('NFD'), value.replace('\uFFFD', '\uD800')];
    return random.pick([...respelt, `0${value}`, `+${value}`, `${value}0`, `${value}\n`, value.slice(1)]);
  }
  if (isBytes(value)) return flipBit(value, random);
  return Array.isArray(value) ? alterList(value, random) : value;
}

/** Changes a JSON value or its type, removes it, or gives it another member. */
function alterJson(value: unknown, random: Random): unknown {
  if (random.chance(0.4))
    return random.pick([undefined, null, '', 0, 0.5, true, [], {}, [value], JSON.stringify(value)]);
  if (!isObject(value) || Array.isArray(value)) return nearby(value, random);
  const name = random.pick(['extra', '__proto__', 'constructor', 'run', 'gap', 'witness', 'recovery']);
  return { ...value, [name]: random.pick([null, 0, '']) };
}

/** Yields each part of a value, with a function that returns a copy of the whole in which that part is replaced. */
function* partsOf(value: unknown, replace = (part: unknown) => part): Generator<[unknown, typeof replace]> {
  yield [value, replace];
  if (!isObject(value) || isBytes(value)) return;
  for (const [name, member] of Object.entries(value))
    yield* partsOf(member, (part) =>
      replace(Array.isArray(value) ? value.with(Number(name), part) : { ...value, [name]: part }),
    );
}

function alterPart<T>(value: T, random: Random, alter = nearby, isWanted = (_: unknown) => true): T {
  const [part, replace] = random.pick([...partsOf(value)].filter(([each]) => isWanted(each)));
  return replace(alter(part, random)) as T;
}

/** Shuffles the members of every object. */
function reordered(value: unknown, random: Random): unknown {
  if (Array.isArray(value)) return value.map((item) => reordered(item, random));
  if (!isObject(value)) return value;
  const members = Object.entries(value).map(([name, member]) => [name, reordered(member, random)]);
  return Object.fromEntries(random.shuffle(members));
}

/** Returns a set of banks of about this size, ascending. */
function someBanks({ manifest }: Consortium, size: number, random: Random): number[] {
  const count = Math.max(1, size + random.pick([-1, 0, 0, 0, 1]));
  return random
    .shuffle(range(manifest.size))
    .slice(0, count)
    .sort((a, b) => a - b);
}

function resignedManifest(consortium: Consortium, random: Random): unknown {
  const { body } = consortium.manifest;
  const { schema, banks, ...terms } = body;
  const altered = alterPart(random.chance(0.5) ? terms : { banks }, random);
  return manifestDocument(signManifest(consortium, { ...body, ...altered }));
}

function resignedSeal(consortium: Consortium, original: Seal, random: Random): SealDocument {
  const { manifest } = consortium;
  const seal = alterPart(original, random);
  // This throws if the seal has no encoding, for example because it names a signer that does not exist.
  encode(sealCodec(manifest.size), seal);
  const commit = { ...seal.commit };
  if (random.chance(0.9)) commit.value = valueOfSeal(seal);
  if (random.chance(0.5)) commit.epoch = seal.header.epoch;
  if (random.chance(0.05)) commit.phase = 'prepare';
  if (random.chance(0.2)) commit.signers = someBanks(consortium, manifest.quorum, random);
  const executors = random.chance(0.2) ? someBanks(consortium, manifest.sealQuorum, random) : seal.executors;
  return sealDocument(manifest, signSeal(consortium, { ...seal, commit, executors }));
}

function resignedLink(document: unknown, random: Random): unknown {
  const { link, seal } = readReconfiguration(document, suite);
  const consortium = CONSORTIA.get(toHex(link.predecessor));
  if (!consortium) return document;
  const { successor, signatures, ...terms } = link;
  const banks = someBanks(consortium, signatures.length, random);
  const altered = { successor, signatures, ...alterPart(terms, random) };
  return reconfigurationDocument(
    signLink(consortium, altered, random.chance(0.3) ? alterList(banks, random) : banks),
    seal,
  );
}

/** Returns the ranges of leaves under the siblings on a leaf's path, from the bottom up (RFC 9162 §2.1.3.1). */
function siblingsOf(index: number, start: number, end: number): [start: number, end: number][] {
  if (end - start === 1) return [];
  const middle = start + 2 ** (31 - Math.clz32(end - start - 1));
  return index < middle
    ? [...siblingsOf(index, start, middle), [middle, end]]
    : [...siblingsOf(index, middle, end), [start, middle]];
}

/** Alters the seal, or alters the entry of one leaf, computes the tree again, and seals its root. */
function resignedReceipt(consortium: Consortium, receipt: ReceiptDocument, random: Random): unknown {
  const { manifest } = consortium;
  const seal = decode(sealCodec(manifest.size), fromHex(receipt.seal));
  if (random.chance(0.25)) return { ...receipt, seal: resignedSeal(consortium, seal, random).canonical };

  const shown = receipt.leaves.map((leaf) => ({ ...leaf, entry: fromHex(leaf.entry) }));
  const target = random.pick(shown);
  // The kinds, indices and counts are near the start of an entry.
  target.entry = flipBit(target.entry, random, random.pick([1, 34, 34, target.entry.length]));

  let root = leafHash(target.entry);
  const changed = new Map<string, string>();
  let covered = [target.index, target.index + 1];
  for (const [level, [start, end]] of siblingsOf(target.index, 0, target.size).entries()) {
    changed.set(covered.join(), toHex(root));
    const sibling = fromHex(target.proof[level]!);
    root = start > target.index ? nodeHash(root, sibling) : nodeHash(sibling, root);
    covered = [Math.min(start, ...covered), Math.max(end, ...covered)];
  }
  const leaves = shown.map(({ entry, size, index, proof }) => ({
    entry: toHex(entry),
    size,
    index,
    proof: siblingsOf(index, 0, size).map((sibling, level) => changed.get(sibling.join()) ?? proof[level]!),
  }));
  const { resolution } = seal;
  const changes = resolution
    ? { resolution: { ...resolution, claim: { ...resolution.claim, root } } }
    : { root };
  const { canonical } = sealDocument(manifest, signSeal(consortium, { ...seal, ...changes }));
  return { ...receipt, resultRoot: toHex(root), seal: canonical, leaves };
}

/** The ways to alter one document. Each returns the document itself or throws a typed error if it does not apply. */
const ALTERATIONS = {
  member: (document, random) => alterPart(document, random, alterJson),
  bytes(document, random) {
    // The short strings are mostly digests in summaries.
    const least = random.chance(0.8) ? 100 : 0;
    return alterPart(
      document,
      random,
      (hex) => alterHex(hex as string, random),
      (part) => isHex(part) && part.length > least,
    );
  },
  /** Alters the bytes of a seal and rewrites its summary, so that only the checks of the bytes can notice. */
  summarised(document, random) {
    const { format, canonical } = document as SealDocument;
    const manifest = signersOf(document)?.manifest;
    if (!manifest || format !== 'concordat-seal') return document;
    return sealDocument(manifest, decode(sealCodec(manifest.size), fromHex(alterHex(canonical, random))));
  },
  harmless: reordered,
  resigned(document, random) {
    const { format } = document as { format: string };
    if (format === 'concordat-handover') return resignedLink(document, random);
    const consortium = signersOf(document);
    if (!consortium) return document;
    if (format === 'concordat-manifest') return resignedManifest(consortium, random);
    if (format === 'concordat-seal')
      return resignedSeal(consortium, readSeal(document, consortium.manifest), random);
    return resignedReceipt(consortium, document as ReceiptDocument, random);
  },
} satisfies Record<string, (document: unknown, random: Random) => unknown>;

type Alteration = keyof typeof ALTERATIONS;

/** The relative frequencies. New signatures are the most expensive to verify, because no cache has them. */
const WEIGHTS: Record<Alteration, number> = { member: 8, bytes: 6, summarised: 2, harmless: 1, resigned: 6 };
const DRAWS = Object.entries(WEIGHTS).flatMap(([name, weight]) =>
  range(weight).map(() => name as Alteration),
);

function alterInput({ kind, input }: Question, alter: (document: unknown) => unknown, random: Random): Input {
  if (random.chance(0.03)) return { ...input, manifest: alter(input.manifest) };
  if (kind !== 'history') return { ...input, [kind]: alter(input[kind]) };
  const list = input.links!.length > 0 && random.chance(0.6) ? 'links' : 'seals';
  const at = random.int(input[list]!.length);
  return { ...input, [list]: input[list]!.with(at, alter(input[list]![at])) };
}

/** Yields altered vectors without end. The JSON text of each input differs from all others, and from the originals. */
export function* alteredVectors(
  originals: readonly Question[],
  seed: number,
): Generator<Question & { alteration: Alteration }> {
  const random = new Random(seed);
  const digestOf = (input: Input) => createHash('sha256').update(JSON.stringify(input)).digest('hex');
  const seen = new Set(originals.map(({ input }) => digestOf(input)));
  for (;;) {
    const original = random.pick(originals);
    const alteration = random.pick(DRAWS);
    const input = unlessRefused(() =>
      alterInput(original, (document) => ALTERATIONS[alteration](document, random), random),
    );
    if (!input || seen.has(digestOf(input))) continue;
    seen.add(digestOf(input));
    yield { name: original.name, kind: original.kind, alteration, input };
  }
}
