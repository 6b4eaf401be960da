import { SignatureCollector } from '../../crypto/bls/bls-certificate.js';
import { areAscending, bitmapCodec } from '../../crypto/encoding/bitmap.js';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import {
  type Codec,
  fixed,
  list,
  type Reader,
  struct,
  u16,
  type Writer,
} from '../../crypto/encoding/encoding.js';
import type { Manifest } from '../config/manifest.js';
import type { Consensus } from '../consensus/agreement.js';
import {
  type Ballot,
  ballotStatement,
  type QuorumCertificate,
  type SignedBallot,
} from '../consensus/certificate.js';
import type { Tally } from '../consensus/votes.js';
import { compareSlots } from '../signing/slot.js';
import { statementDigest } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';
import { type Acknowledgement, verifyAcknowledgement } from './acknowledgements.js';
import { type DraftHeader, draftDigest, electorateOf } from './draft.js';
import { type NonAttester, nonAttesterCodec, verifyNonAttester } from './silent-input.js';
import {
  type AgreedSlices,
  agreedFrom,
  agreedUnanimously,
  agreedValue,
  areHoldings,
  type Holding,
  holdingCodec,
} from './value.js';

/** One bank's vote, as an epoch has it. With `electorate` it is an attestation of a draft. */
export interface EpochVote extends SignedBallot {
  /** Of an attestation, the slices the voter holds: its value follows from them. */
  readonly holdings: readonly Holding[] | null;
}

/** Agreement as an epoch uses it: votes come with the slices that a bank holds. */
export type EpochConsensus = Consensus<EpochVote, readonly Holding[]>;

/** Proof that a quorum of a draft's electorate attested it, each bank with the slices it holds, and what the others signed. */
export interface Attestations {
  /** Every pair that anybody lists, by dealer, then root. */
  readonly pairs: readonly Holding[];
  /** For each bank that attested, ascending, the places in `pairs` of what it holds. */
  readonly lists: readonly (readonly number[])[];
  /** The rest of the electorate, by bank ascending: those that did not attest, and what they had signed before. */
  readonly nonAttesters: readonly NonAttester[];
  /** What inputs that did not attest hold, by bank ascending; perhaps not of all of them. */
  readonly acknowledged: readonly PackedAcknowledgement[];
  /** Aggregate BLS signature over the (different) attestations, 96 bytes. */
  readonly signature: Uint8Array;
}

/** An acknowledgement, its holdings as places in the pairs of a bundle. */
export interface PackedAcknowledgement {
  /** Index of the bank. */
  readonly bank: number;
  /** Places in {@link Attestations.pairs} of what it holds, ascending. */
  readonly list: readonly number[];
  /** Its Ed25519 signature over `acknowledgementStatement`, 64 bytes. */
  readonly signature: Uint8Array;
}

/**
 * Strict encoding for a consortium of `banks` banks. A list is a bitmap over the pairs, of at most one pair a bank.
 *
 * There is room for as many pairs as banks can list at all: liars can list made-up roots for every dealer, each its own, and a
 * bundle without room for them would let them stop a leader from proposing anything.
 */
export function attestationsCodec(banks: number): Codec<Attestations> {
  const pairs = list(holdingCodec, banks * banks, 'pairs');
  const listsOf = (size: number) => list(bitmapCodec(size, banks), banks, 'lists');
  const silent = list(nonAttesterCodec, banks, 'silent inputs');
  const signature = fixed(96, 'signature');
  const own = fixed(64, 'signature');
  const acknowledgedOf = (size: number) =>
    list(
      struct<PackedAcknowledgement>({ bank: u16, list: bitmapCodec(size, banks), signature: own }),
      banks,
      'acknowledged',
    );
  return {
    write: (writer: Writer, value: Attestations) => {
      pairs.write(writer, [...value.pairs]);
      listsOf(value.pairs.length).write(
        writer,
        value.lists.map((each) => [...each]),
      );
      silent.write(writer, [...value.nonAttesters]);
      acknowledgedOf(value.pairs.length).write(writer, [...value.acknowledged]);
      signature.write(writer, value.signature);
    },
    read: (reader: Reader) => {
      const read = pairs.read(reader);
      const lists = listsOf(read.length).read(reader);
      const unheard = silent.read(reader);
      const acknowledged = acknowledgedOf(read.length).read(reader);
      return { pairs: read, lists, nonAttesters: unheard, acknowledged, signature: signature.read(reader) };
    },
  };
}

/** The ballot of an attestation by a bank that holds these slices. */
export function attestationBallot(
  manifest: Manifest,
  header: DraftHeader,
  holdings: readonly Holding[],
): Ballot {
  const value = agreedValue(draftDigest(header), agreedUnanimously(manifest, holdings));
  const electorate = electorateOf(header);
  return { phase: 'prepare', epoch: header.epoch, slot: header.slot, value, electorate };
}

/**
 * The ballot that a vote signs when it is an attestation of this draft, with slices of its inputs and with the value that
 * follows from them; null when it is none. Its signature is not looked at.
 */
export function attestedBallot(manifest: Manifest, header: DraftHeader, vote: EpochVote): Ballot | null {
  const { phase, slot, value, electorate, holdings } = vote;
  const members = electorateOf(header);
  if (phase !== 'prepare' || compareSlots(slot, header.slot) !== 0 || !holdings) return null;
  if (electorate?.length !== members.length || !electorate.every((member, i) => member === members[i]))
    return null;
  if (!areHoldings(holdings, header.inputs)) return null;
  const ballot = attestationBallot(manifest, header, holdings);
  return equalBytes(ballot.value, value) ? ballot : null;
}

/** Whether `bank` signed this ballot. */
export function verifyBallot(
  manifest: Manifest,
  suite: Suite,
  bank: number,
  ballot: Ballot,
  signature: Uint8Array,
): boolean {
  const digest = statementDigest(manifest.consortiumId, ballotStatement(ballot, manifest.size));
  return suite.bls.verify(manifest.keys[bank]!, digest, signature);
}

/**
 * What is agreed by the attestations shown; null unless a quorum of the draft's electorate signed the lists that stand for it,
 * each bank of the rest signed for its records in that view, and each that acknowledges for its list. Attested by fewer, a
 * draft has no honest bank to vouch for its contents: its leader and f liars could attest it. Whether it has the columns of
 * silent inputs as they signed for them, only its inputs can tell: see `matchesSignedColumn`.
 */
export function verifyAttestations(
  manifest: Manifest,
  suite: Suite,
  header: DraftHeader,
  { pairs, lists, nonAttesters: silent, acknowledged, signature }: Attestations,
): { readonly agreed: AgreedSlices; readonly lists: ReadonlyMap<number, readonly Holding[]> } | null {
  const members = electorateOf(header);
  const unheard = silent.map(({ bank }) => bank);
  if (!areAscending(unheard, manifest.size) || unheard.some((bank) => !members.includes(bank))) return null;
  const electorate = members.filter((bank) => !unheard.includes(bank));
  if (electorate.length < manifest.quorum || lists.length !== electorate.length) return null;
  if (!silent.every((each) => verifyNonAttester(manifest, suite, header, each))) return null;
  const places = [...lists, ...acknowledged.map(({ list }) => list)].flat();
  if (places.some((place) => pairs[place] === undefined)) return null;
  const named = (list: readonly number[]) => list.map((place) => pairs[place]!);
  const held = new Map(lists.map((list, i) => [electorate[i]!, named(list)]));
  for (const holdings of held.values()) if (!areHoldings(holdings, header.inputs)) return null;
  const keys = electorate.map((bank) => manifest.keys[bank]!);
  const messages = [...held.values()].map((holdings) =>
    statementDigest(
      manifest.consortiumId,
      ballotStatement(attestationBallot(manifest, header, holdings), manifest.size),
    ),
  );
  if (!suite.bls.aggregateVerify(keys, messages, signature)) return null;
  for (const [i, { bank, list, signature: own }] of acknowledged.entries()) {
    const acknowledgement = { bank, holdings: named(list), signature: own };
    if (bank <= (acknowledged[i - 1]?.bank ?? -1) || electorate.includes(bank)) return null;
    if (!verifyAcknowledgement(manifest, suite, header, acknowledgement)) return null;
    held.set(bank, acknowledgement.holdings);
  }
  return { agreed: agreedFrom(manifest, held), lists: held };
}

interface ReceivedAttestation {
  readonly value: string;
  readonly holdings: readonly Holding[];
  readonly signature: Uint8Array;
  /** Whether the signature was looked at, and holds. */
  readonly verified: boolean;
}

/**
 * Gathers the attestations of one draft. When its whole electorate attested the same, they are its prepare certificate; when
 * they hold different slices, or a quorum alone attested in time, they are what the leader proposes W with.
 */
export class AttestationTally implements Tally<EpochVote> {
  readonly #electorate: readonly number[];
  readonly #attested = new Map<number, ReceivedAttestation>();
  readonly #bad = new Set<number>();

  constructor(
    private readonly manifest: Manifest,
    private readonly suite: Suite,
    private readonly header: DraftHeader,
  ) {
    this.#electorate = electorateOf(header);
  }

  /** Keeps one attestation of each bank of the electorate, if its value is that of its list: the first one that holds. */
  add(bank: number, vote: EpochVote): void {
    if (!this.#electorate.includes(bank)) return;
    const ballot = attestedBallot(this.manifest, this.header, vote);
    if (!ballot) return;
    const { signature } = vote;
    const earlier = this.#attested.get(bank);
    if (earlier?.verified || (earlier && equalBytes(earlier.signature, signature))) return;
    const verified = earlier !== undefined || this.#bad.has(bank);
    if (verified && !verifyBallot(this.manifest, this.suite, bank, ballot, signature)) return;
    this.#attested.set(bank, { value: toHex(ballot.value), holdings: vote.holdings!, signature, verified });
  }

  /** Banks of the electorate that have not attested, ascending. */
  get missing(): number[] {
    return this.#electorate.filter((bank) => !this.#attested.has(bank));
  }

  certify(): QuorumCertificate | null {
    const groups = this.#groups(this.#electorate.length);
    if (groups?.length !== 1) return null;
    const { epoch, slot } = this.header;
    const { holdings, signers, signature } = groups[0]!;
    const { value } = attestationBallot(this.manifest, this.header, holdings);
    return { phase: 'prepare', epoch, slot, value, attested: true, signers, signature };
  }

  /**
   * The attestations of the electorate, once they are here and are not alike, with those of these acknowledgements whose banks
   * have not attested.
   *
   * @param silentInput what a bank signed that does not attest; when given, a quorum of attestations is enough
   */
  bundle(
    acknowledgements: readonly Acknowledgement[],
    silentInput: ((bank: number) => NonAttester) | null = null,
  ): Attestations | null {
    const groups = this.#groups(silentInput ? this.manifest.quorum : this.#electorate.length);
    const { missing } = this;
    if (!groups || (missing.length === 0 && groups.length < 2)) return null;
    const attesters = this.#electorate.filter((bank) => !missing.includes(bank));
    const said = acknowledgements.filter(({ bank }) => !attesters.includes(bank));
    const pairs = new Map<string, Holding>();
    const nameOf = ({ dealer, root }: Holding): string => `${String(dealer).padStart(5, '0')}/${toHex(root)}`;
    for (const { holdings } of [...groups, ...said])
      for (const holding of holdings) pairs.set(nameOf(holding), holding);
    const names = [...pairs.keys()].sort();
    const place = new Map(names.map((name, i) => [name, i]));
    const placesOf = (holdings: readonly Holding[]) => holdings.map((holding) => place.get(nameOf(holding))!);
    return {
      pairs: names.map((name) => pairs.get(name)!),
      lists: attesters.map((bank) => placesOf(this.#attested.get(bank)!.holdings)),
      nonAttesters: silentInput ? missing.map(silentInput) : [],
      acknowledged: said.map(({ bank, holdings, signature }) => {
        return { bank, list: placesOf(holdings), signature };
      }),
      signature: this.suite.bls.aggregate(groups.map((group) => group.signature)),
    };
  }

  /** The attestations by value, each group verified; null while there are fewer than `needed`. Bad ones are dropped. */
  #groups(needed: number) {
    if (this.#attested.size < needed) return null;
    const byValue = new Map<string, number[]>();
    for (const [bank, { value }] of this.#attested) byValue.set(value, [...(byValue.get(value) ?? []), bank]);
    const groups = [];
    for (const banks of byValue.values()) {
      const { holdings } = this.#attested.get(banks[0]!)!;
      const statement = ballotStatement(
        attestationBallot(this.manifest, this.header, holdings),
        this.manifest.size,
      );
      const digest = statementDigest(this.manifest.consortiumId, statement);
      const collector = new SignatureCollector(this.suite.bls, this.manifest.keys, digest);
      for (const bank of banks) collector.add(bank, this.#attested.get(bank)!.signature);
      const aggregate = collector.aggregate(1);
      for (const bank of collector.bad) {
        this.#attested.delete(bank);
        this.#bad.add(bank);
      }
      if (aggregate) groups.push({ holdings, ...aggregate });
    }
    return this.#attested.size < needed ? null : groups;
  }
}
