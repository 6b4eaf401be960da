/**
 * A Byzantine bank that has all retired keys, and uses them against a bank that is restored from an earlier manifest.
 * It controls that bank's network, and speaks under the old manifest for every bank whose keys it has.
 */

import type { ChainState } from '../../../src/consortium/manifest/chain.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { maxFaults, quorum } from '../../../src/consortium/manifest/quorum.js';
import { equalBytes, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { unlessRefused } from '../../../src/errors/error.js';
import { decodeFrame, encodeFrame } from '../../../src/host/transport/channels.js';
import type { PeerTransport } from '../../../src/host/transport/types.js';
import type { ConsortiumConfiguration } from '../../../src/node/service/reconfiguration.js';
import { encodeSealedEpoch, historyPageOf } from '../../../src/protocol/bank/sync/history-sync.js';
import { withAnswer } from '../../../src/protocol/bank/sync/untouched.js';
import { readSeal, sealDocument } from '../../../src/protocol/model/seal/documents.js';
import {
  configurationsUpTo,
  followReconfiguration,
  reconfigurationDocument,
} from '../../../src/protocol/model/seal/reconfiguration-document.js';
import type { Seal } from '../../../src/protocol/model/seal/seal.js';
import { extendChain } from '../../../src/protocol/model/seal/sealed-epoch.js';
import { messageCodec } from '../../../src/protocol/wire/message-codec.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import {
  type Adversary,
  type AttackContext,
  defineAdversary,
} from '../../../src/sim/adversaries/adversary.js';
import { count, rewriteMessages, toOthers } from '../../../src/sim/adversaries/toolkit/attack-steps.js';
import type { Cluster, SimulatedNode } from '../../../src/testing/cluster.js';
import type { SimulatedProcess } from '../../../src/testing/computer.js';
import { Random } from '../../../src/virtual/random.js';
import { readSimulatedNode } from './files.js';
import type { KeyThief } from './key-thief.js';
import { denyEverything } from './restores.js';
import { DELTA, type NodeScenario, PERIOD_MS } from './scenario.js';

/** What the thief does to a restored bank. It always answers that no epoch is touched. */
export interface Deception {
  /** The number of changes of manifest before the backup. */
  readonly changesBefore: number;
  /**
   * Whether the last change waits for the restore, which then strikes in its manifest's first epoch. No seal of that
   * manifest shows the bank that it has signed there.
   */
  readonly isInFirstEpoch: boolean;
  /**
   * The first epoch of a forged change to the manifest in force: `ahead` of the other banks, their `present` one, the
   * `same` as that of the true change, or the one `before` it. With null, the thief forwards the true files.
   */
  readonly forgedChange: 'ahead' | 'present' | 'same' | 'before' | null;
  /** Whether the thief serves its false chain under the old manifest. Otherwise it says that nothing is sealed. */
  readonly servesSeals: boolean;
  /** The time after which it forwards a change, and which the bank has to end its abstention under the old manifest. */
  readonly forwardsAfterMs: number;
}

/** The number of epochs by which a false chain is ahead, so that the true one never reaches it in a scenario. */
const LEAD_EPOCHS = 150;
/** The same for a chain that the victim fetches. It must still be ahead when other banks are offered it. */
const SERVED_LEAD_EPOCHS = 6;
/** The time for which the thief delays statuses to a misled bank, or keeps an epoch open. */
const DELAY_MS = 25 * DELTA;

type Receive = Parameters<PeerTransport['start']>[0];

/** Returns whether a manifest is the last one of a cluster. */
export const isInForce = ({ generations }: Cluster, { consortiumId }: Manifest): boolean =>
  equalBytes(consortiumId, generations.at(-1)!.manifest.consortiumId);

/** The forgeries for one restore. */
interface Plot {
  /** The configuration of the backup. */
  readonly old: ConsortiumConfiguration;
  /** The false seals that the thief serves, from that configuration's first epoch on. */
  readonly seals: readonly Seal[];
  /** The forged change, with the state to which it leads. */
  readonly change: { readonly file: string; readonly chain: ChainState } | null;
}

/** Deceives one bank after its restore, and then tries to lead the others after it. */
export class Deceiver {
  readonly #node: SimulatedNode;
  readonly #victim: SimulatedNode;
  #plot: Plot | null = null;
  #isVictimUnderOldManifest = false;

  constructor(
    private readonly cluster: Cluster,
    private readonly thief: KeyThief,
    { bank, victim }: { readonly bank: string; readonly victim: string },
    private readonly deception: Deception,
  ) {
    this.#node = cluster.nodes.get(bank)!;
    this.#victim = cluster.nodes.get(victim)!;
  }

  /** Whether the thief's own node has yet to follow a change that has come into force. */
  get isBehind(): boolean {
    const { firstEpochs } = this.cluster;
    const hasFiles = this.#node.reconfigurations.length === firstEpochs.length - 1;
    return !hasFiles || (this.#node.handle?.status().epoch ?? 0) < firstEpochs.at(-1)!;
  }

  /** Returns whether a bank runs an earlier manifest, under which it hears only the thief. */
  hasVictim(bank: string): boolean {
    return bank === this.#victim.name && this.#isVictimUnderOldManifest;
  }

  /**
   * Begins the attack on a bank that has just been restored.
   * @param epoch the first unsealed epoch of the true chain
   * @returns whether the bank will get any forgery
   */
  begin(epoch: number): boolean {
    const history = this.#trueHistory();
    const position = this.#victim.reconfigurations.length;
    if (position === history.length - 1) return false;
    const plot = this.#forge(history.slice(position), epoch);
    this.#plot = plot;
    this.#victim.wrapLinks = (links, { manifest, dial }, process) => {
      if (dial === false) return links;
      this.#isVictimUnderOldManifest = !isInForce(this.cluster, manifest);
      if (this.#isVictimUnderOldManifest) return this.#impersonate(links, manifest, process);
      return plot.change ? delayStatuses(links, process) : links;
    };
    if (!plot.change) this.#keepEpochOpen();
    return plot.change !== null || plot.seals.length > 0;
  }

  /** Leaves the bank's links alone from its next start on. */
  end(): void {
    this.#victim.wrapLinks = (links) => links;
    this.#isVictimUnderOldManifest = false;
  }

  /** Returns the strategy under the manifest in force: that of the thief, which also vouches for its false chain. */
  strategy(): Adversary {
    const { attack } = this.thief.strategy();
    return defineAdversary({
      name: 'retired-keys',
      attack: (honest, context) => {
        const outgoing = attack!(honest, context);
        if (!this.#plot) return outgoing;
        const lies = rewriteMessages(outgoing, context, (message, to) => this.#lie(message, to, context));
        return [...lies, ...this.#seemAhead(context)];
      },
    });
  }

  #lie(message: Message, to: number, { manifest }: AttackContext): Message {
    const chain = this.#plot?.change?.chain;
    if (manifest.banks[to]!.id === this.#victim.name) return denyEverything(message);
    if (!chain || (message.type !== 'history-response' && message.type !== 'pruned')) return message;
    const { epoch, incarnation } = message;
    return { type: 'pruned', epoch, incarnation, first: chain.epoch, checkpoints: [chain] };
  }

  /** Sends a message of the false chain's epoch every few Δ, upon which the other banks ask for history. */
  #seemAhead(context: AttackContext) {
    const chain = this.#plot?.change?.chain;
    const period = Math.floor(this.cluster.scheduler.now / (2 * DELTA));
    if (!chain || count(context, `ahead/${period}`) > 0) return [];
    return toOthers({ type: 'stop', epoch: chain.epoch, view: 0, justification: null }, context);
  }

  #trueHistory(): ConsortiumConfiguration[] {
    return configurationsUpTo(readSimulatedNode(this.#node, this.cluster.options.suite).consortium);
  }

  #trueFile({ chain }: ConsortiumConfiguration): string {
    return this.#node.read(`successors/${chain.epoch}.succession.json`)!;
  }

  /**
   * Returns the file of a true change without the victim's signature, if the thief's keys can replace that. The
   * signature would tell the victim that its log is incomplete.
   */
  #fileWithoutVictim(next: ConsortiumConfiguration): string {
    const { manifest } = next.previous!;
    const file = this.#trueFile(next);
    const { seal } = JSON.parse(file);
    const own = this.thief.resignLink(next.link!, readSeal(seal, manifest)).signatures;
    const others = next.link!.signatures.filter(
      ({ bank }) => bank !== manifest.indexOf(this.#victim.name) && !this.thief.holds(manifest, bank),
    );
    const signatures = [...own, ...others];
    if (signatures.length < manifest.quorum) return file;
    return JSON.stringify(reconfigurationDocument({ ...next.link!, signatures }, seal));
  }

  /** @param history the configurations from that of the backup to the one in force */
  #forge(history: readonly ConsortiumConfiguration[], present: number): Plot {
    const { suite } = this.cluster.options;
    const { forgedChange, servesSeals } = this.deception;
    const [old, next] = history as [ConsortiumConfiguration, ConsortiumConfiguration];
    if (!forgedChange && !servesSeals) return { old, seals: [], change: null };
    const { manifest: successor, chain: start } = history.at(-1)!;
    const ahead = present + (servesSeals ? SERVED_LEAD_EPOCHS : LEAD_EPOCHS);
    const ends = { ahead, present, same: start.epoch, before: start.epoch - 1 };
    const model = readSeal(JSON.parse(this.#trueFile(next)).seal, old.manifest);

    const seals: Seal[] = [];
    // Another run makes even the first seal differ from the true one.
    const altered = { ...model, header: { ...model.header, run: 1 } };
    for (let { chain } = old; chain.epoch < ends[forgedChange ?? 'ahead'];) {
      const seal = this.thief.sealAfter(chain, altered);
      if (!seal) break;
      seals.push(seal);
      chain = extendChain({ manifest: old.manifest, suite, chain }, { seal });
    }
    const plot = { old, seals: servesSeals ? seals : [], change: null };
    const last = seals.at(-1);
    if (!forgedChange || !last) return plot;

    const link = this.thief.resignLink({ ...next.link!, epoch: last.header.epoch + 1, successor }, last);
    const document = reconfigurationDocument(link, sealDocument(old.manifest, last));
    // The rules for the OPRF key may forbid a change that passes over a manifest.
    const followed = unlessRefused(() => followReconfiguration(old, document, suite));
    return { ...plot, change: followed && { file: JSON.stringify(document), chain: followed.chain } };
  }

  /** Stays away from the other banks for a while, so that the victim returns to an epoch in which it has signed. */
  #keepEpochOpen(): void {
    const { network, nodes, scheduler } = this.cluster;
    for (const bank of nodes.keys()) {
      if (bank === this.#victim.name) continue;
      network.setCut(this.#node.name, bank, true);
      scheduler.after(DELAY_MS, () => network.setCut(this.#node.name, bank, false));
    }
  }

  /** Returns the victim's links under an earlier manifest. No honest bank is heard on them. */
  #impersonate(links: PeerTransport, manifest: Manifest, process: SimulatedProcess): PeerTransport {
    const { old, seals, change } = this.#plot!;
    const isOfBackup = equalBytes(manifest.consortiumId, old.manifest.consortiumId);
    const next = this.#trueHistory().find(
      ({ previous }) => previous && equalBytes(previous.manifest.consortiumId, manifest.consortiumId),
    )!;
    const file = (isOfBackup && change?.file) || this.#fileWithoutVictim(next);
    const codec = messageCodec(manifest.size);
    let receive: Receive = () => {};
    return {
      // A rejected link would make the operator fetch the true files.
      status: () => {
        const status = links.status();
        return { ...status, peers: status.peers.map((peer) => ({ ...peer, reason: null })) };
      },
      stop: () => {
        receive = () => {};
        return links.stop();
      },
      start: (given) => {
        receive = given;
        process.after(this.deception.forwardsAfterMs, () =>
          receive(manifest.indexOf(this.#node.name), encodeFrame('succession', utf8(file))),
        );
        return links.start(() => {});
      },
      send: (to, bytes) => {
        const { channel, message } = decodeFrame(bytes);
        const request = channel === 'epochs' ? decode(codec, message) : null;
        if (request?.type !== 'history-request' || !this.thief.holds(manifest, to)) return;
        const later = isOfBackup ? seals.filter(({ header }) => header.epoch >= request.epoch) : [];
        const epochs = historyPageOf(later.map((seal) => encodeSealedEpoch(manifest, { seal })));
        const answer = encode(codec, { ...withAnswer(request, 0), type: 'history-response', epochs });
        process.after(1, () => receive(to, encodeFrame('epochs', answer)));
      },
    };
  }
}

/** Delays the first statuses to a misled bank, by which it would soon notice that the others are in another epoch. */
function delayStatuses(links: PeerTransport, process: SimulatedProcess): PeerTransport {
  let delayed: Parameters<Receive>[] | null = [];
  return {
    status: () => links.status(),
    stop: () => links.stop(),
    send: (to, bytes) => links.send(to, bytes),
    start(receive) {
      process.after(DELAY_MS, () => {
        const frames = delayed ?? [];
        delayed = null;
        for (const frame of frames) receive(...frame);
      });
      return links.start((from, bytes) => {
        if (delayed && decodeFrame(bytes).channel === 'start-barrier') delayed.push([from, bytes]);
        else receive(from, bytes);
      });
    },
  };
}

/**
 * In most scenarios that have no change of manifest and no faulty bank, and in some whose only faulty bank loses its
 * log, lets so many banks rotate their keys that a Byzantine one gets a quorum. Another bank is then restored from any
 * earlier manifest, in place of that loss.
 */
export function withDeception(scenario: NodeScenario): NodeScenario {
  const { seed, banks, changes, faults, byzantine, mistaken, deadEnd } = scenario;
  const random = new Random(seed).fork('deception');
  const others = faults.filter(({ type }) => type !== 'lost-disk' && type !== 'restored-backup');
  const isPossible = changes.length === 0 && !byzantine && !deadEnd && banks.length <= 7;
  if (!isPossible || !random.chance(others.length < faults.length ? 0.4 : 0.9)) return scenario;

  const thief = mistaken ?? random.pick(banks);
  const [victim, ...rest] = random.shuffle(banks.filter((bank) => bank !== thief)) as [string, ...string[]];
  const retired = rest.slice(0, quorum(banks.length, maxFaults(banks.length)) - 1);
  const rotations = random.pick([[retired], [retired.slice(0, 1), retired.slice(1)], [[thief], retired]]);
  const forgedChange = random.pick([
    null,
    null,
    null,
    'ahead',
    'ahead',
    'present',
    'same',
    'before',
  ] as const);
  const deception: Deception = {
    changesBefore: random.int(rotations.length),
    isInFirstEpoch: random.chance(forgedChange ? 0.3 : 0.8),
    forgedChange,
    servesSeals: random.chance(forgedChange ? 0.5 : 0.25),
    forwardsAfterMs: random.pick([forgedChange ? 0 : DELTA, DELTA, 5 * DELTA]),
  };
  // A victim whose operator consents late has not signed the changes, and finds no signature of its own in them.
  const lateMs = random.pick([0, PERIOD_MS, PERIOD_MS]);
  const delayOf = (bank: string): number => random.int(PERIOD_MS) + (bank === victim ? lateMs : 0);
  return {
    ...scenario,
    faults: others,
    changes: rotations.map((rotate) => ({ rotate, delaysMs: banks.map(delayOf) })),
    byzantine: { bank: thief, strategy: 'retired-keys' },
    restore: {
      bank: victim,
      afterSignatures: random.pick([deception.isInFirstEpoch ? 1 : 0, 1, 2, 4]),
      deception,
    },
  };
}
