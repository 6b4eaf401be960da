// Restarts of real nodes in the middle of an epoch. Tests run these, and so do the mutation tests.

import { ok, deepStrictEqual as same } from 'node:assert';
import { genesisChain } from '../../src/consortium/manifest/chain.js';
import { toHex } from '../../src/crypto/encoding/bytes.js';
import { BankSecrets } from '../../src/crypto/keys/keys.js';
import type { Dataset } from '../../src/data/records/dataset.js';
import { DeviceError } from '../../src/errors/error.js';
import type { Message } from '../../src/protocol/wire/messages.js';
import { signaturesIn } from '../../src/sim/invariants/equivocation.js';
import { Disk } from '../host/storage/disk.js';
import { consortium, sampleDataset } from '../protocol/fixtures/network.js';
import { Cluster } from './cluster.js';

const fixture = await consortium(4, 1, { votes: 'leader' });
const ALL = [0, 1, 2, 3];
const VICTIM = genesisChain(fixture.manifest).schedule[2]!;

const sentBy = (cluster: Cluster, bank: number): Message[] =>
  cluster.letters.flatMap(({ from, message }) => (from === bank ? [message] : []));

const isCommitVote = (message: Message): boolean => message.type === 'vote' && message.phase === 'commit';

/** Starts the epoch at a bank. The bank may refuse records that conflict with its log. */
function begin(cluster: Cluster, bank: number, dataset: Dataset = fixture.datasets[bank]!): void {
  cluster.nodes[bank]!.reconcile(dataset).catch(() => {});
}

async function restart(cluster: Cluster, bank: number): Promise<void> {
  cluster.kill(bank);
  await cluster.open(bank);
}

/** The attacks by title. Each throws if a rule is broken. */
export const ATTACKS: Record<string, (cluster: Cluster) => Promise<void>> = {
  async 'other records after a restart'(cluster) {
    for (const bank of ALL) begin(cluster, bank);
    ok(await cluster.run(() => sentBy(cluster, VICTIM).some(({ type }) => type === 'commitment')));
    for (const bank of ALL) await restart(cluster, bank);
    for (const bank of ALL) begin(cluster, bank, sampleDataset({ 9: 1 }, 20));
    await cluster.run(() => false, 500);
    for (const bank of ALL) {
      const signatures = new Map<string, string>();
      for (const { place, signature } of sentBy(cluster, bank).flatMap(signaturesIn)) {
        const hex = toHex(signature);
        same(signatures.get(place) ?? hex, hex, `equivocation: two signatures for ${place}`);
        signatures.set(place, hex);
      }
    }
  },

  async 'another value in a later view'(cluster) {
    let locked: Uint8Array | undefined;
    cluster.tamper = (letter) => {
      const { from, message } = letter;
      if (from === VICTIM && message.type === 'vote' && isCommitVote(message)) locked = message.value;
      // Once the bank is locked, it hears nothing from which it could learn the certificate again.
      return isCommitVote(message) || (locked && letter.to === VICTIM) ? null : letter;
    };
    for (const bank of ALL) begin(cluster, bank);
    ok(await cluster.run(() => locked !== undefined));
    await restart(cluster, VICTIM);
    begin(cluster, VICTIM);
    const timeout = () => sentBy(cluster, VICTIM).find((message) => message.type === 'timeout');
    ok(await cluster.run(() => timeout() !== undefined));
    same(timeout()!.certificate?.value, locked, 'lock: its timeout does not report the lock');
  },

  async 'a token that fails'(cluster) {
    const { bls, vrf, x25519, vault } = fixture.secrets[VICTIM]!;
    const failure = new DeviceError({ code: 'TOKEN_FAILED' }, 'it was pulled out');
    const sign = (): never => {
      throw failure;
    };
    const publicKey = fixture.manifest.banks[VICTIM]!.identity;
    const secrets = BankSecrets.withTokenKey({ bls, vrf, x25519, vault }, { publicKey, sign, erase() {} });
    cluster.kill(VICTIM);
    const victim = await cluster.open(VICTIM, { secrets });
    for (const bank of ALL) begin(cluster, bank);
    await cluster.run(() => victim.failure !== null, 500);
    ok(victim.failure === failure, 'token: it goes on from the middle of a step');
    await restart(cluster, VICTIM);
    begin(cluster, VICTIM);
    ok(await cluster.run(() => ALL.every((bank) => cluster.output(bank, 'sealed').length > 0)));
  },
};

/** Runs one attack on four new nodes. */
export async function attack(title: string): Promise<void> {
  const disks = ALL.map(() => new Disk());
  const cluster = new Cluster(fixture, (bank) => ({ fileSystem: disks[bank]!, directory: '/bank' }));
  await cluster.openAll();
  await ATTACKS[title]!(cluster).finally(() => cluster.close());
}
