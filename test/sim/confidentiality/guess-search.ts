import { type ChainState, genesisChain } from '../../../src/consortium/manifest/chain.js';
import type { Suite } from '../../../src/consortium/signing/suite.js';
import { concatBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import type { Ristretto } from '../../../src/crypto/oprf/ristretto.js';
import { oprfElementOf } from '../../../src/crypto/oprf/voprf.js';
import type { Base } from '../../../src/data/base/base.js';
import { changesAgainstBase } from '../../../src/data/base/claims.js';
import { OPRF_ELEMENT_LENGTH, oprfEntry } from '../../../src/data/oprf/wire-record.js';
import type { Entry } from '../../../src/data/records/dataset.js';
import { keyDigest, recordDigest } from '../../../src/data/schema/record.js';
import { unlessRefused } from '../../../src/errors/error.js';
import { isAbridged } from '../../../src/protocol/model/conflict/abridged.js';
import type { ConflictTable } from '../../../src/protocol/model/conflict/conflict-row.js';
import { decodeDraft } from '../../../src/protocol/model/draft/decoded-draft.js';
import { type VerifiedNewView, verifyViewProofs } from '../../../src/protocol/model/draft/new-view.js';
import { numberClaims } from '../../../src/protocol/model/sketch/numbered-claims.js';
import { Sketch } from '../../../src/protocol/model/sketch/sketch.js';
import { SketchDecoder } from '../../../src/protocol/model/sketch/sketch-decoder.js';
import { SketchItems } from '../../../src/protocol/model/sketch/sketch-items.js';
import { SketchKey } from '../../../src/protocol/model/sketch/sketch-key.js';
import type { EpochContext } from '../../../src/protocol/steps/shared/context.js';
import { keyOfShares } from '../../../src/sim/invariants/oprf.js';
import { createMessageReader } from '../../../src/sim/network/message-reader.js';
import type { Consortium } from '../../../src/virtual/consortium.js';
import type { EpochRecord } from '../../../src/virtual/epoch-record.js';

/** An epoch with all messages that were sent in it. */
export interface Intercepted {
  readonly consortium: Consortium;
  readonly suite: Suite;
  /** The chain state before the epoch. The default is the genesis. */
  readonly chain?: ChainState;
  readonly record: EpochRecord;
  readonly sent: readonly { readonly from: number; readonly to: number; readonly bytes: Uint8Array }[];
}

/** A coalition that runs a guessing attack, and what it has. */
export interface Guesser {
  /** The banks whose datasets and key shares the coalition has. */
  readonly banks: readonly number[];
  /** The banks whose messages it reads. By default its own. */
  readonly reads?: readonly number[];
  /** The OPRF elements that it has obtained from servers, by digest (hex). */
  readonly bought?: ReadonlyMap<string, Uint8Array>;
  /** The banks whose key shares it has, if these are not just its own. */
  readonly shares?: readonly number[];
}

/**
 * Returns a candidate with the digests that it would have on the wire, or null if the coalition cannot
 * compute them.
 */
export type Naming = (candidate: Entry) => Entry | null;

/**
 * Runs a dictionary attack on everything that a coalition has seen. It tests candidates by their plain
 * digests, by every OPRF element that the coalition holds, and by the key that its shares interpolate to,
 * whether or not they are enough. The search is the same under both profiles.
 *
 * It reads conflict tables, and sketches that decode on their own or against the coalition's records. It
 * draws no conclusion from a failed guess.
 */
export class GuessSearch {
  /** A cache for each interpolated key. */
  readonly #namings = new Map<bigint, Naming>();

  /** @param candidates all possible records, with plain digests */
  constructor(
    private readonly candidates: readonly Entry[],
    private readonly group: Ristretto,
  ) {}

  /**
   * Returns the plain digests (hex) of the records that the coalition received in clear or can confirm by
   * guessing.
   */
  recover(epoch: Intercepted, guesser: Guesser): { clear: Set<string>; found: Set<string> } {
    const { consortium, record } = epoch;
    const { schema } = consortium.manifest;
    const { banks, reads = banks, shares = banks, bought } = guesser;
    const given = reads
      .flatMap((bank) => [...(record.requests[bank]?.versions.values() ?? [])].flat())
      .filter((entry) => entry !== null);
    const known = new Map(bought);
    for (const { bytes, values, oprfElements: elements } of [
      ...given,
      ...banks.flatMap((bank) => record.datasets[bank]!.entries),
    ]) {
      if (!elements) continue;
      known.set(toHex(keyDigest(schema, values)), elements.subarray(0, OPRF_ELEMENT_LENGTH));
      known.set(toHex(recordDigest(schema, bytes)), elements.subarray(OPRF_ELEMENT_LENGTH));
    }
    const namings = [...this.offline(consortium, shares), namingBy((digest) => known.get(toHex(digest)))];
    const found = new Set<string>();
    const base = baseOf(epoch);
    for (const { key, items } of itemsSeen(epoch, reads)) {
      const ids = new Set([...items].map((item) => item.slice(0, 16)));
      for (const naming of namings) {
        // Under a key whose id is nowhere, no other record can be found either.
        const unseen = new Set<string>();
        for (const candidate of this.candidates) {
          const named = unseen.has(toHex(candidate.keyDigest)) ? null : naming(candidate);
          if (!named) continue;
          const row = base.find(candidate.keyDigest);
          const id = row ? key.baseRowId(row.number) : key.keyId(named.keyDigest);
          const item = toHex(id) + toHex(key.versionDigest(named.digest));
          if (items.has(item)) found.add(toHex(candidate.digest));
          if (!ids.has(item.slice(0, 16))) unseen.add(toHex(candidate.keyDigest));
        }
      }
    }
    return { clear: new Set(given.map(({ bytes }) => toHex(recordDigest(schema, bytes)))), found };
  }

  /**
   * Returns the namings that need no server: plain digests, and OPRF outputs under the key that these banks'
   * shares interpolate to, which is 1 without shares.
   */
  offline({ shares }: Consortium, holders: readonly number[]): Naming[] {
    const plain: Naming = (candidate) => candidate;
    if (!shares) return [plain];
    const key = holders.length === 0 ? 1n : keyOfShares(shares, holders);
    if (!this.#namings.has(key)) {
      const made = new Map<string, Uint8Array>();
      const element = (digest: Uint8Array, name = toHex(digest)) =>
        made.get(name) ?? made.set(name, oprfElementOf(this.group, key, digest)).get(name);
      this.#namings.set(key, namingBy(element));
    }
    return [plain, this.#namings.get(key)!];
  }
}

/** Returns the base of an epoch, which every bank has. */
const baseOf = ({ record }: Intercepted): Base => record.requests.find(Boolean)!.common.base;

const namingBy =
  (element: (digest: Uint8Array) => Uint8Array | undefined): Naming =>
  (candidate) => {
    const [ofKey, ofRecord] = [element(candidate.keyDigest), element(candidate.digest)];
    return ofKey && ofRecord ? oprfEntry(candidate, concatBytes(ofKey, ofRecord)) : null;
  };

/**
 * Returns each view's sketch key, and the key ids and version digests (hex) in the messages that these banks
 * sent and received.
 */
function itemsSeen(epoch: Intercepted, banks: readonly number[]) {
  const { consortium, suite, record, sent } = epoch;
  const { manifest } = consortium;
  // Reading a draft takes no more of the context than this.
  const base = baseOf(epoch);
  const context = {
    manifest,
    suite,
    chain: epoch.chain ?? genesisChain(manifest),
    own: { base },
  } as EpochContext;
  const read = createMessageReader(manifest.size);
  const views = new Map<number, { opened: VerifiedNewView; key: SketchKey; items: Set<string> }>();
  const note = (view: number, table: ConflictTable | undefined): void => {
    for (const { id, digests } of table?.rows ?? [])
      for (const digest of digests) if (digest) views.get(view)?.items.add(toHex(id) + toHex(digest));
  };
  /**
   * The two decoders of each sketch, by view and sender: one against no records, and one against those of its
   * receiver.
   */
  const decoders = new Map<string, SketchDecoder[]>();
  for (const { from, to, bytes } of sent.filter(
    ({ from, to }) => banks.includes(from) || banks.includes(to),
  )) {
    const message = read(bytes);
    if (message?.type === 'new-view' && !views.has(message.view)) {
      const opened = verifyViewProofs(context, message.view, message.proof, message.saltProof);
      if (opened) views.set(message.view, { opened, key: new SketchKey(opened.sketchKey), items: new Set() });
    }
    const part =
      message?.type === 'commitment' ? message.sketch : message?.type === 'sketch' ? message : null;
    if (part?.epoch === record.epoch && views.has(part.view)) {
      const { key, items } = views.get(part.view)!;
      const name = `${part.view}/${from}`;
      if (part.part === 0) {
        const known = [SketchItems.fromItems(key, [])];
        if (banks.includes(to))
          known.push(
            SketchItems.fromClaims(key, numberClaims(changesAgainstBase(base, record.datasets[to]!))),
          );
        decoders.set(
          name,
          known.map((own) => new SketchDecoder(new Sketch(own))),
        );
      }
      for (const decoder of decoders.get(name) ?? []) {
        if (!decoder.complete) unlessRefused(() => decoder.add(part.symbols));
        for (const item of decoder.remoteOnly) items.add(toHex(item));
      }
    }
    if (message?.type === 'draft' && !isAbridged(message.draft.table)) {
      const { view } = message.draft.header.slot;
      const opened = views.get(view)?.opened;
      if (opened) note(view, decodeDraft(context, message.draft, opened)?.table);
    }
  }
  // The agreed table travels abridged: this is what each bank restored of it.
  for (const bank of banks)
    note(record.sealed[bank]?.seal.header.slot.view ?? -1, record.requests[bank]?.table);
  return views.values();
}
