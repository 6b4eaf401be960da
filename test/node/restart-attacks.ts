// Restarts of real nodes in the middle of an epoch. Tests run these, and so do the mutation tests.

import { ok, deepStrictEqual as same } from 'node:assert';
import { genesisChain } from '../../src/consortium/manifest/chain.js';
import { toHex } from '../../src/crypto/encoding/bytes.js';
import { BankSecrets } from '../../src/crypto/keys/keys.js';
import { DeviceError } from '../../src/errors/error.js';
import { keystores } from '../../src/node/service/keyring.js';
import type { Message } from '../../src/protocol/wire/messages.js';
import { signaturesIn } from '../../src/sim/invariants/equivocation.js';
import { sampleDataset } from '../protocol/fixtures/network.js';
import { ALL, DELTA, WatchedCluster } from './watched-cluster.js';

const isCommitVote = (message: Message): boolean => message.type === 'vote' && message.phase === 'commit';

/** The attacks by title. Each throws if a rule is broken. The victim leads neither of the first two views. */
export const ATTACKS: Record<string, (cluster: WatchedCluster, victim: number) => Promise<void>> = {
  async 'other records after a restart'(cluster, victim) {
    await cluster.request(0);
    await cluster.until(() => cluster.sentBy(victim).some(({ type }) => type === 'commitment'));
    for (const bank of ALL) cluster.replaceStoredRecords(bank, sampleDataset({ 9: 1 }, 20));
    await cluster.start();
    await cluster.until(() => cluster.logged(victim, 'epoch begun').length > 1);
    await cluster.scheduler.advance(DELTA);
    for (const bank of ALL) {
      const signatures = new Map<string, string>();
      for (const { place, signature } of cluster.sentBy(bank).flatMap(signaturesIn)) {
        const hex = toHex(signature);
        same(signatures.get(place) ?? hex, hex, `equivocation: two signatures for ${place}`);
        signatures.set(place, hex);
      }
    }
  },

  async 'another value in a later view'(cluster, victim) {
    let locked: Uint8Array | undefined;
    cluster.passes = ({ from, to, message }) => {
      if (from === victim && message.type === 'vote' && isCommitVote(message)) locked = message.value;
      // Once the bank is locked, it hears nothing from which it could learn the certificate again.
      return !isCommitVote(message) && !(locked && to === victim);
    };
    await cluster.request(0);
    await cluster.until(() => locked);
    // The frames that are still on their way must reach the old process, and not the new one.
    await cluster.scheduler.advance(DELTA);
    await cluster.start([victim]);
    const timeout = () => cluster.sentBy(victim).find((message) => message.type === 'timeout');
    await cluster.until(timeout);
    same(timeout()!.certificate?.value, locked, 'lock: its timeout does not report the lock');
  },

  async 'a token that fails'(cluster, victim) {
    const node = cluster.node(victim);
    const { bls, vrf, x25519, vault } = cluster.generations[0]!.secrets[victim]!;
    const failure = new DeviceError({ code: 'TOKEN_FAILED' }, 'it was pulled out');
    const sign = (): never => {
      throw failure;
    };
    const token = { publicKey: cluster.manifest.banks[victim]!.identity, sign, erase() {} };
    const { onBoot } = node;
    // This token does not tell the keyring of its failure, so only the failed step can stop the node.
    node.onBoot = (process) => {
      onBoot(process);
      process.substitute(
        keystores,
        () => async () => BankSecrets.withTokenKey({ bls, vrf, x25519, vault }, token),
      );
    };
    await cluster.start([victim]);
    let end: unknown;
    node.outcome.catch((error) => {
      end = error;
    });

    await cluster.request(0);
    await cluster.within(2 * DELTA, () => end);
    ok(end === failure, 'token: it goes on from the middle of a step');

    node.onBoot = onBoot;
    await cluster.start([victim]);
    await cluster.sealed(0);
  },
};

/** Runs one attack on four new nodes. */
export async function attack(title: string): Promise<void> {
  const cluster = await new WatchedCluster().start();
  await ATTACKS[title]!(cluster, genesisChain(cluster.manifest).schedule[2]!).finally(() => cluster.close());
}
