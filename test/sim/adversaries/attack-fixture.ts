import { genesisChain, leaderOf } from '../../../src/consortium/manifest/chain.js';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import type { Bank } from '../../../src/protocol/bank/bank.js';
import { messageTypeOf } from '../../../src/protocol/wire/message-codec.js';
import type { MessageOf, MessageType } from '../../../src/protocol/wire/messages.js';
import { resolveAdversary } from '../../../src/sim/adversaries/adversaries.js';
import {
  type AdversarialSend,
  type Adversary,
  type AttackContext,
  createAttackTools,
} from '../../../src/sim/adversaries/adversary.js';
import * as protocolParts from '../../../src/sim/adversaries/protocol-parts.js';
import { generate, PAYMENTS } from '../../../src/sim/datasets/generate.js';
import { createMessageReader } from '../../../src/sim/network/message-reader.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { Random } from '../../../src/virtual/random.js';
import { CampaignConsortium } from '../../campaign/epochs/consortium.js';

export const suite = defaultSuite(await loadBls());
export const BANKS = 4;
export const DATASETS = generate({
  banks: BANKS,
  records: 30,
  divergence: 0.2,
  random: new Random(1),
  honest: [0, 1, 2, 3],
});
export const read = createMessageReader(BANKS);
export const named = (adversary: string): Adversary => resolveAdversary(adversary);

export function simulation(
  byzantine: ReadonlyMap<number, Adversary> = new Map(),
  onSend: (from: number, to: number, bytes: Uint8Array) => void = () => {},
) {
  return new CampaignConsortium({
    sharesStatistics: true,
    schema: PAYMENTS,
    banks: DATASETS.datasets.map((dataset, i) => ({ id: `bank-${i}`, dataset })),
    faults: 1,
    adversaries: byzantine,
    network: networkPreset('synchronous', { banks: BANKS }),
    suite,
    seed: 1,
    onSend,
  });
}

/** All messages that were sent in an epoch of honest banks. */
export const honest: { readonly from: number; readonly to: number; readonly bytes: Uint8Array }[] = [];
const run = simulation(new Map(), (from, to, bytes) => honest.push({ from, to, bytes }));
run.runEpoch();
const { secrets } = run.consortium;
export const { manifest } = run.consortium;
export const chain = genesisChain(manifest);
export const leader = leaderOf(chain, 0);
export const follower = leaderOf(chain, 2);
export const sentBy = (bank: number, ...types: MessageType[]): AdversarialSend[] =>
  honest.filter(({ from, bytes }) => from === bank && types.includes(messageTypeOf(bytes) as MessageType));

/**
 * Returns a new attack context for bank `index`. Its memory starts empty, and persists over calls that use
 * the same object.
 */
export function contextOf(index: number, seed = 1, changes: Partial<AttackContext> = {}): AttackContext {
  return {
    bank: { chain } as Bank,
    index,
    dataset: DATASETS.datasets[index]!,
    manifest,
    secrets: secrets[index]!,
    suite,
    protocol: protocolParts,
    accomplices: [index],
    input: { type: 'timer', id: 'view' },
    received: null,
    receivedType: null,
    incoming: null,
    step: 1,
    now: 0,
    random: new Random(seed),
    memory: new Map(),
    stop: () => {},
    ...createAttackTools(manifest, secrets[index]!, suite),
    ...changes,
  };
}

export const messagesIn = <T extends MessageType>(
  sends: readonly AdversarialSend[],
  type: T,
): MessageOf<T>[] =>
  sends
    .flatMap(({ bytes }) => read(bytes) ?? [])
    .filter((message): message is MessageOf<T> => message.type === type);
