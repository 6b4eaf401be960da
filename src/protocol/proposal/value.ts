import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { type Codec, encode, fixed, list, struct, u16 } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import { MAX_BANKS, type Manifest } from '../config/manifest.js';

/**
 * Identifies a dealer's slices under one signed header. The root is needed because a Byzantine dealer may
 * sign two headers, whose slices cannot be combined.
 */
export interface Holding {
  /** The index of the dealer. */
  readonly dealer: number;
  /** The root of the header, 32 bytes. */
  readonly root: Uint8Array;
}

export const holdingCodec: Codec<Holding> = struct<Holding>({ dealer: u16, root: fixed(32, 'slices root') });

/** The codec of a list of holdings. It does not check their order: see {@link areHoldings}. */
export const holdingsCodec = list(holdingCodec, MAX_BANKS, 'holdings') as Codec<readonly Holding[]>;
const dealersCodec = list(u16, MAX_BANKS, 'dealers') as Codec<readonly number[]>;

/**
 * The part of the agreed value that concerns dispersal: which slices are available, and whose statistics are
 * summed.
 */
export interface AgreedSlices {
  /** The slices that a quorum of banks holds, so that f + 1 honest banks can release each of them. */
  readonly holdings: readonly Holding[];
  /** The dealers whose statistics are added up. At least f + 1 honest banks hold shares from all of them. */
  readonly summed: readonly number[];
}

export const agreedCodec: Codec<AgreedSlices> = struct<AgreedSlices>({
  holdings: holdingsCodec,
  summed: dealersCodec,
});

/** The members of a manifest that decide which slices are agreed and summed. */
export type DispersalTerms = Pick<Manifest, 'quorum' | 'faults' | 'statistics'>;

/** The agreed slices when nothing was dealt. */
export const NOTHING_DEALT: AgreedSlices = { holdings: [], summed: [] };

/**
 * Returns the value that consensus decides, 32 bytes: a hash of the draft, the agreed slices and the summed
 * dealers. It does not cover signatures, so every quorum certifies the same value.
 *
 * @param draft the draft's digest
 */
export function agreedValue(draft: Uint8Array, { holdings, summed }: AgreedSlices): Uint8Array {
  return hash('value', draft, encode(holdingsCodec, holdings), encode(dealersCodec, summed));
}

/** Whether holdings are in strictly ascending order of dealer, and name only these dealers. */
export function areHoldings(holdings: readonly Holding[], dealers: readonly number[]): boolean {
  let previous = -1;
  for (const { dealer } of holdings) {
    if (dealer <= previous || !dealers.includes(dealer)) return false;
    previous = dealer;
  }
  return true;
}

/**
 * Returns the fewest dealers whose statistics are summed: a quorum, and at least f + 3. A bank can subtract
 * from the total its own figures and those of f colluding banks. With f + 3 dealers it then learns only the
 * sum of two others; with f + 2 it would learn one bank's exact figures.
 */
export const minSummedDealers = ({ quorum, faults }: Pick<Manifest, 'quorum' | 'faults'>): number =>
  Math.max(quorum, faults + 3);

/**
 * Computes the agreed slices from the lists that the banks signed. The same lists always give the same
 * result.
 *
 * A holding is agreed if at least q banks list it. At least q − f of them are honest, which is enough to
 * reconstruct the payload, and two roots of one dealer cannot both be agreed.
 *
 * A sum needs banks that hold shares from all its dealers. The q banks that list the most agreed holdings
 * (lowest index first on a tie) include f + 1 honest ones, and the dealers that all q list are summed.
 * Nothing is summed if those are fewer than {@link minSummedDealers}.
 *
 * @param lists the holdings of each bank, sorted by dealer
 */
export function agreedFrom(
  manifest: DispersalTerms,
  lists: ReadonlyMap<number, readonly Holding[]>,
): AgreedSlices {
  const counts = new Map<string, { holding: Holding; count: number }>();
  for (const list of lists.values())
    for (const holding of list) {
      const entry = counts.get(holdingKey(holding)) ?? { holding, count: 0 };
      entry.count++;
      counts.set(holdingKey(holding), entry);
    }
  const holdings = [...counts.values()]
    .filter(({ count }) => count >= manifest.quorum)
    .map(({ holding }) => holding)
    .sort((a, b) => a.dealer - b.dealer);
  return { holdings, summed: summedOf(manifest, lists, holdings) };
}

/** Computes the agreed slices when every attester lists the same holdings. */
export function agreedUnanimously(manifest: DispersalTerms, holdings: readonly Holding[]): AgreedSlices {
  const dealers = holdings.map(({ dealer }) => dealer);
  const sums = manifest.statistics === 'aggregate' && dealers.length >= minSummedDealers(manifest);
  return { holdings, summed: sums ? dealers : [] };
}

/** Whether two lists are equal. */
export function sameHoldings(a: readonly Holding[], b: readonly Holding[]): boolean {
  return (
    a.length === b.length &&
    a.every(({ dealer, root }, i) => dealer === b[i]!.dealer && equalBytes(root, b[i]!.root))
  );
}

function summedOf(
  manifest: DispersalTerms,
  lists: ReadonlyMap<number, readonly Holding[]>,
  holdings: readonly Holding[],
): number[] {
  if (manifest.statistics !== 'aggregate') return [];
  const agreed = new Set(holdings.map(holdingKey));
  const held = [...lists].map(([bank, list]) => ({
    bank,
    names: new Set(list.map(holdingKey).filter((name) => agreed.has(name))),
  }));
  held.sort((a, b) => b.names.size - a.names.size || a.bank - b.bank);
  const holders = held.slice(0, manifest.quorum);
  const summed = holdings
    .filter((holding) => holders.every(({ names }) => names.has(holdingKey(holding))))
    .map(({ dealer }) => dealer);
  return summed.length >= minSummedDealers(manifest) ? summed : [];
}

const holdingKey = ({ dealer, root }: Holding): string => `${dealer}/${toHex(root)}`;
