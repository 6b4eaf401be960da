/** A Byzantine member that also has every key that the manifest in force has retired. It is otherwise honest. */

import { ballotStatement, certifiedBallot } from '../../../src/consortium/consensus/certificate.js';
import type { ChainState } from '../../../src/consortium/manifest/chain.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import {
  type Reconfiguration,
  reconfigurationDigest,
  signedEndOf,
} from '../../../src/consortium/reconfiguration/reconfiguration.js';
import { type Statement, statementDigest } from '../../../src/consortium/signing/statement.js';
import { equalBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { epochFolder } from '../../../src/node/results/folders.js';
import { agreedValue, draftDigest } from '../../../src/protocol/model/draft/draft.js';
import { seedVrfInput } from '../../../src/protocol/model/draft/new-view.js';
import { resultRoot } from '../../../src/protocol/model/outcome/result-tree.js';
import {
  type ResolutionCertificate,
  resolutionStatement,
} from '../../../src/protocol/model/seal/resolution.js';
import {
  needsResolution,
  resultStatement,
  type Seal,
  sealCodec,
} from '../../../src/protocol/model/seal/seal.js';
import { chainEndAfter } from '../../../src/protocol/model/seal/sealed-epoch.js';
import type { Message, MessageOf } from '../../../src/protocol/wire/messages.js';
import { OFFER } from '../../../src/protocol/wire/result-messages.js';
import {
  type Adversary,
  type AttackContext,
  defineAdversary,
} from '../../../src/sim/adversaries/adversary.js';
import { count, rewriteMessages, toOthers } from '../../../src/sim/adversaries/toolkit/attack-steps.js';
import type { Cluster, Generation, SimulatedNode } from '../../../src/testing/cluster.js';
import { forgedList, keptIn, withList } from './result-attacks.js';

/** The number of earlier epochs for which the thief announces a certificate. */
const ANNOUNCED_EPOCHS = 8;

/** Returns a seal whose counts say that no key was settled. The chain's hashes do not show that. */
export const withOtherCounts = (seal: Seal): Seal => ({
  ...seal,
  totals: { ...seal.totals, unanimous: 1000, settled: 0 },
});

/** Signs for earlier manifests, wherever its keys are a quorum. */
export class KeyThief {
  /** Its signatures on seals and certificates, in hexadecimal. */
  readonly #signatures = new Set<string>();

  /** @param banks the banks whose keys it may use although they are in force, beginning with its own */
  constructor(
    private readonly cluster: Cluster,
    private readonly banks: readonly string[],
  ) {}

  /** The number of different seals and certificates that it has signed. */
  get forgeries(): number {
    return this.#signatures.size;
  }

  /** Returns a file of a node that has one of its signatures, among the seals of these epochs. */
  findForgeryAt(node: SimulatedNode, epochs: Iterable<number>): string | undefined {
    const folders = [...epochs].flatMap((epoch) => {
      const folder = epochFolder('results', epoch);
      return [folder, `${folder}/late`, epochFolder('results/seals', epoch)];
    });
    const isForged = (text: string): boolean => [...this.#signatures].some((each) => text.includes(each));
    return folders.map((folder) => `${folder}/seal.json`).find((file) => isForged(node.read(file) ?? ''));
  }

  /** Returns the seal with a new signature on its result, or null if the thief lacks a quorum. */
  resign(seal: Seal, inForce = this.cluster.generations.at(-1)!.manifest): Seal | null {
    const statement = resultStatement(seal.header.epoch, { ...seal, value: seal.commit.value });
    const signed = this.#sign(seal, statement, inForce);
    const { resolution: _, ...bare } = seal;
    return signed && { ...bare, executors: signed.signers, signature: signed.signature };
  }

  /** Returns a seal that continues any chain and is otherwise like the model, or null if the thief lacks a quorum. */
  sealAfter(chain: ChainState, model: Seal): Seal | null {
    const { manifest, secrets } = this.#generationOf(model.consortiumId);
    const inForce = this.cluster.generations.at(-1)!.manifest;
    const { epoch, parent, schedule } = chain;
    const held = this.#heldBanks(manifest, inForce);
    const view = schedule.findIndex((bank) => held.includes(bank));
    const { vrf } = this.cluster.options.suite;
    const vrfProof = vrf.prove(secrets[schedule[view]!]!.vrf, seedVrfInput(manifest, chain, view));
    const slot = { view, index: 0 };
    const header = { ...model.header, epoch, parent, schedule, slot, vrfProof };

    const ballot = { ...model.commit, epoch, slot, value: agreedValue(draftDigest(header), model.agreed) };
    const votes = this.#sign(model, ballotStatement(certifiedBallot(ballot), manifest.size), inForce);
    return votes && this.resign({ ...model, header, commit: { ...ballot, ...votes } });
  }

  /** Returns a reconfiguration that the thief has signed again with the identity keys, for another last seal. */
  resignLink(link: Reconfiguration, seal: Seal): Reconfiguration {
    const { manifest, secrets } = this.#generationOf(link.predecessor);
    const { identity } = this.cluster.options.suite;
    const digest = reconfigurationDigest(link, signedEndOf(manifest, chainEndAfter(manifest, seal)));
    const signatures = this.#heldBanks(manifest, this.cluster.generations.at(-1)!.manifest).map((bank) => ({
      bank,
      signature: identity.sign(secrets[bank]!.identity, digest),
    }));
    return { ...link, signatures };
  }

  /** Returns a certificate for the result with this root, or null if the thief cannot make one. */
  certify(
    seal: Seal,
    root: Uint8Array,
    inForce = this.cluster.generations.at(-1)!.manifest,
  ): ResolutionCertificate | null {
    if (!needsResolution(this.#generationOf(seal.consortiumId).manifest, seal)) return null;
    const claim = { root, digest: root, unresolved: 0 };
    const signed = this.#sign(seal, resolutionStatement(seal.header.epoch, seal.root, claim), inForce);
    return signed && { claim, ...signed };
  }

  /**
   * Returns its strategy. It announces and offers false tables as certified outputs of the reconcile function,
   * and alters the seals that it serves.
   * @param forge returns the seal to serve, or null for the true one
   */
  strategy(
    forge = (seal: Seal, inForce: Manifest): Seal | null => this.resign(withOtherCounts(seal), inForce),
  ): Adversary {
    const rewrite = (message: Message, context: AttackContext): Message => {
      if (message.type === 'result-part') return this.#forgePart(message, context);
      if (message.type !== 'seal-page') return message;
      const seals = message.seals.map((bytes) => {
        const codec = sealCodec(this.#generationOf(bytes.subarray(0, 32)).manifest.size);
        const forged = forge(decode(codec, bytes), context.manifest);
        return forged ? encode(codec, forged) : bytes;
      });
      return { ...message, seals };
    };
    return defineAdversary({
      name: 'retired-keys',
      attack: (outgoing, context) => [
        ...rewriteMessages(outgoing, context, (message) => rewrite(message, context)),
        ...announcements(context),
      ],
    });
  }

  #forgePart(part: MessageOf<'result-part'>, context: AttackContext): Message {
    const kept = keptIn(context);
    if (!kept) return part;
    // A node passes its whole seal, although the bank needs only a part.
    const seal = kept.seal as Seal;
    const list = forgedList(kept, context);
    const { manifest: format } = this.#generationOf(seal.consortiumId);
    const resolution = this.certify(
      seal,
      resultRoot({ base: { format, summary: seal.base }, list }),
      context.manifest,
    );
    if (!resolution) return part;
    return { ...withList(part, list, context), resolution: part.part === OFFER ? resolution : null };
  }

  #generationOf(consortiumId: Uint8Array): Generation {
    return this.cluster.generations.find(({ manifest }) => equalBytes(manifest.consortiumId, consortiumId))!;
  }

  /** Returns whether the thief has the keys of a bank of an earlier manifest. */
  holds(manifest: Manifest, bank: number): boolean {
    return this.#heldBanks(manifest, this.cluster.generations.at(-1)!.manifest).includes(bank);
  }

  /** Returns the banks of a manifest whose keys the thief has. */
  #heldBanks(manifest: Manifest, inForce: Manifest): number[] {
    const isHeld = ({ id, bls }: Manifest['banks'][number]): boolean =>
      this.banks.includes(id) || !inForce.banks.some((bank) => equalBytes(bank.bls, bls));
    return manifest.banks.flatMap((bank, index) => (isHeld(bank) ? index : []));
  }

  #sign({ consortiumId }: Seal, statement: Statement, inForce: Manifest) {
    const { manifest, keyNames } = this.#generationOf(consortiumId);
    const signers = this.#heldBanks(manifest, inForce);
    if (signers.length < manifest.sealQuorum) return null;

    const { bls } = this.cluster.options.suite;
    const digest = statementDigest(consortiumId, statement);
    const keys = signers.map((index) => this.cluster.keysOf(keyNames.get(manifest.banks[index]!.id)!));
    const signature = bls.aggregate(keys.map(({ secrets }) => bls.sign(secrets.bls, digest)));
    this.#signatures.add(toHex(signature));
    return { signers, signature };
  }
}

/** Claims a certificate for each of the last epochs, once in an epoch. A bank takes one claim at a time. */
function announcements(context: AttackContext) {
  const { epoch: next } = context.bank.next;
  if (count(context, `announced/${next}`) > 0) return [];
  return Array.from({ length: Math.min(next, ANNOUNCED_EPOCHS) }, (_, i) =>
    toOthers({ type: 'result-request', epoch: next - 1 - i, part: OFFER, isCertified: true }, context).map(
      (send) => ({ ...send, after: (4 + i) * context.manifest.delta }),
    ),
  ).flat();
}
