// Mistakes of operators and forged files, which the checks of the node's recovery code must stop.

import { reconfigurationDigest } from '../../src/consortium/reconfiguration/reconfiguration.js';
import { toHex, utf8 } from '../../src/crypto/encoding/bytes.js';
import { buildSchema, NO_TABLE, type Schema } from '../../src/data/schema/schema.js';
import {
  followFiles,
  reconfigurationsAfter,
  storeForwarded,
} from '../../src/node/service/reconfiguration.js';
import { confirmRecovery, expectPreparable, type RecoveringNode } from '../../src/node/setup/recovery.js';
import { readSeal, sealDocument } from '../../src/protocol/model/seal/documents.js';
import { reconfigurationDocument } from '../../src/protocol/model/seal/reconfiguration-document.js';
import { directoryAt } from '../../src/testing/disk.js';
import { loseFiles } from '../campaign/nodes/files.js';
import { auditLedger } from '../campaign/nodes/recovery-checker.js';
import { SCHEMA, tableOf } from '../campaign/nodes/tables.js';
import { attackTitled } from './attack.js';
import { expectRefusal, expectThat, RecoveryCluster } from './recovery-cluster.js';

const OTHER_HASH = 'ab'.repeat(32);
const SEAL = 'results/000000/seal.json';
const LINK = 'successors/5.succession.json';
const PLACEHOLDER = /^successors\/9\.succession\.json/;
const RETIRED = 'has retired its manifest';
const WAITING = 'no valid confirmation yet';
const SECOND_PARTITION = buildSchema({ ...SCHEMA, partition: { index: 1, count: 2, bounds: [] } });

/** Returns an attack on these banks, whose nodes have run once and are stopped. */
function among(banks: string, script: (cluster: RecoveryCluster) => Promise<void>, schema?: Schema) {
  return async (): Promise<void> => {
    const cluster = new RecoveryCluster(banks, schema);
    try {
      await cluster.runNodes(banks);
      await script(cluster);
    } finally {
      await cluster.close();
    }
  };
}

/** Returns a node whose manifest has other members, under which no simulated node could start. */
function withManifest(node: RecoveringNode, members: { schema: Schema }): RecoveringNode {
  const real = node.consortium.manifest;
  const descriptors = Object.getOwnPropertyDescriptors({ ...members, indexOf: real.indexOf.bind(real) });
  return { ...node, consortium: { ...node.consortium, manifest: Object.create(real, descriptors) } };
}

const hasEmptyStore = ({ a }: RecoveryCluster): boolean =>
  [...directoryAt(a.computer.disk, a.path('state')).entries.keys()].some((name) =>
    name.startsWith('recovery-'),
  );

/** Returns the seal of epoch 0 with an invalid signature. Its epoch and result are the true ones. */
function forgedSeal({ a, generations }: RecoveryCluster): object {
  const { manifest } = generations[0]!;
  const seal = readSeal(JSON.parse(a.read(SEAL)!), manifest);
  return sealDocument(manifest, { ...seal, signature: seal.signature.toReversed() });
}

/** Deletes bank a's state folder, and starts its node once with `--log lost`. */
async function loseLog(cluster: RecoveryCluster): Promise<void> {
  loseFiles(cluster.a, /^state/);
  cluster.a.statedLog = 'lost';
  await cluster.runNodes('a');
}

/** Leaves bank a with a lost log, and with a consent to a successor that only a, c and d together can block. */
async function consentAfterLoss(cluster: RecoveryCluster): Promise<void> {
  await loseLog(cluster);
  cluster.a.consentTo(cluster.prepareSuccessor({ add: ['e'], remove: ['b'] }));
}

/** Completes a recovery, removes its traces from bank a's folder, and returns the text of the link. */
async function missedRecovery(cluster: RecoveryCluster): Promise<string> {
  await cluster.recover();
  const link = cluster.a.read(LINK)!;
  loseFiles(cluster.a, /^(successors|state\/from-5)/);
  return link;
}

/** Runs the second step, in which bank b sends a position with these members. */
function prepareWithPosition(cluster: RecoveryCluster, members: object): Promise<unknown> {
  cluster.attempt.deliver = ({ from, kind, text }) =>
    from === 'b' && kind === 'position' ? JSON.stringify({ ...JSON.parse(text), ...members }) : text;
  return cluster.prepare();
}

/** The attacks by title, in the order of the steps. */
export const RECOVERY_ATTACKS: Readonly<Record<string, () => Promise<void>>> = {
  'the node still runs': among('a', async (cluster) => {
    await cluster.a.start();
    await expectRefusal(cluster.position(), 'Stop this bank’s node');
  }),
  'the consortium has no table': among('a', async (cluster) => {
    await expectRefusal(
      cluster.atA((node) => expectPreparable(withManifest(node, { schema: NO_TABLE }), {})),
      'without a table',
    );
  }),
  'the bank is not a member': among('a', async (cluster) => {
    cluster.alter('node.json', { bank: 'z' });
    await expectRefusal(
      cluster.atA((node) => expectPreparable(node, {})),
      'z is not a bank',
    );
  }),
  'the store is missing in the first step': among('a', async (cluster) => {
    loseFiles(cluster.a, /^state\/from-0/);
    await expectRefusal(cluster.position(), 'has no log. If its volume');
  }),
  'a retired bank begins another recovery': among('a', async (cluster) => {
    await cluster.retire();
    loseFiles(cluster.a, PLACEHOLDER);
    await expectRefusal(cluster.position(), RETIRED);
    await expectRefusal(cluster.prepare(), RETIRED);
  }),
  'only the results have the last seal': among('ab', async (cluster) => {
    await cluster.seal(0);
    await loseLog(cluster);
    expectThat((await cluster.position()).firstUnsealed === 1, 'a sealed epoch counts as unsealed');
    cluster.a.write(SEAL, forgedSeal(cluster));
    await expectRefusal(cluster.position(), 'seal.json');
  }),
  'the results are behind the store': among('a', async (cluster) => {
    await cluster.seal(0);
    await cluster.seal(1);
    loseFiles(cluster.a, /^results\/000001/);
    expectThat((await cluster.position()).seal?.epoch === 1, 'an older seal counts as the last');
  }),
  'the last result is of an earlier manifest': among('a', async (cluster) => {
    await cluster.seal(0);
    await cluster.recover();
    expectThat((await cluster.position()).firstUnsealed === 5, 'the position is before the manifest');
  }),
  'a bank has signed for a successor and withdrawn its consent': among('a', async (cluster) => {
    await cluster.changeManifest();
    loseFiles(cluster.a, /^(state\/from-1|successors\/(1\.succession|after-0).*)/);
    const { lastSigned, voided, hasUnsignedConsent } = await cluster.position();
    expectThat(lastSigned === 1, 'a signature is overlooked');
    expectThat(voided.length === 1, 'a signed successor is not declared');
    expectThat(!hasUnsignedConsent, 'a signed successor counts as unsigned');
    loseFiles(cluster.a, /^successors\/offered.*/);
    await expectRefusal(cluster.position(), 'has signed for the manifest');
  }),
  'the first epoch is too early or too late': among('a', async (cluster) => {
    await cluster.seal(0);
    await expectRefusal(cluster.prepare({ recoverFrom: 1 }), 'needs --from 2 or more');
    await expectRefusal(cluster.prepare({ recoverFrom: 1001 }), 'from 2 to 1000');
  }),
  'the new schema has no key': among('a', async (cluster) => {
    await expectRefusal(cluster.prepare({ schema: NO_TABLE }), 'needs a schema with a key');
  }),
  'fewer than a quorum stay': among('abcd', async (cluster) => {
    await expectRefusal(cluster.prepare({ remove: ['c', 'd'] }), 'needs 3 of the 4');
  }),
  'a partition is recovered on its own terms': among(
    'a',
    async (cluster) => {
      const { a } = cluster;
      const manifest = 'partitions/1/manifest.json';
      a.write(manifest, a.read('manifest.json')!);
      a.write('partitions/0/node.json', a.read('node.json')!);
      a.write('node.json', JSON.stringify({ ...JSON.parse(a.read('node.json')!), manifest }));
      await expectRefusal(cluster.prepare({ add: { e: OTHER_HASH } }), 'neither add a bank');
      await expectRefusal(cluster.prepare({ schema: SECOND_PARTITION }), 'nor change the schema');
      await expectRefusal(cluster.prepare(), 'First run this command');
    },
    SECOND_PARTITION,
  ),
  'the second step is repeated in an empty exchange folder': among('a', async (cluster) => {
    const { code } = await cluster.prepare();
    loseFiles(cluster.a, /^exchange/);
    expectThat((await cluster.prepare()).code !== code, 'a revealed seed is used again');
  }),
  'the second step is repeated after the log was lost': among('ab', async (cluster) => {
    await cluster.prepare();
    cluster.a.statedLog = 'lost';
    await cluster.runNodes('a');
    expectThat(!hasEmptyStore(cluster), 'an empty store survives a lost log');
    loseFiles(cluster.a, /^successors\/recover-from-5\/a\.signature\.json/);
    await cluster.prepare();
    expectThat(!hasEmptyStore(cluster), 'a second empty store is made');
  }),
  'a position is for another manifest': among('ab', async (cluster) => {
    await expectRefusal(
      prepareWithPosition(cluster, { predecessor: OTHER_HASH }),
      'it is for another manifest',
    );
  }),
  'a position is for other terms': among('ab', async (cluster) => {
    await expectRefusal(prepareWithPosition(cluster, { change: 'other' }), 'other members or terms');
  }),
  'a position has a forged seal': among('ab', async (cluster) => {
    await cluster.seal(0);
    const seal = forgedSeal(cluster);
    await expectRefusal(prepareWithPosition(cluster, { seal }), 'b.position.json:');
  }),
  'a position declares too many successors': among('ab', async (cluster) => {
    const voided = Array(3).fill({ successor: OTHER_HASH, members: [0], needed: 1 });
    await expectRefusal(prepareWithPosition(cluster, { voided }), 'voided');
  }),
  'another bank has a later seal': among('abcd', async (cluster) => {
    await cluster.seal(0);
    await cluster.seal(1, 'bcd');
    const { link } = await cluster.prepare();
    expectThat(link.recovery!.lastSeal?.epoch === 1, 'a sealed epoch is skipped');
  }),
  'a position has a seal from before the manifest': among('ab', async (cluster) => {
    await cluster.seal(0);
    // Only a Byzantine quorum could make such a seal, so bank a is told that its manifest began later.
    const beginLater = (node: RecoveringNode) => ({
      ...node,
      consortium: { ...node.consortium, chain: { ...node.consortium.chain, epoch: 1 } },
    });
    const { link } = await cluster.prepare({}, beginLater);
    expectThat(link.recovery!.lastSeal === null, 'a seal from before the manifest counts');
  }),
  'a successor could still seal without the banks that stay': among('abcd', async (cluster) => {
    await consentAfterLoss(cluster);
    await expectRefusal(cluster.prepare({ remove: ['d'] }), 'an unfinished change');
  }),
  'a successor could still seal without the banks that confirm': among('abcd', async (cluster) => {
    await consentAfterLoss(cluster);
    const { code } = await cluster.prepare();
    await expectRefusal(cluster.confirm(code, 'abc'), WAITING);
  }),
  'the confirmation of an indispensable bank is altered': among('abcd', async (cluster) => {
    await consentAfterLoss(cluster);
    const { code } = await cluster.prepare();
    for (const bank of 'cd') await expectRefusal(cluster.confirm(code, bank), WAITING);
    const file = 'exchange/recover-from-5/d.confirmation.json';
    const genuine = cluster.a.read(file)!;
    cluster.attempt.deliver = () => null;
    cluster.alter(file, { signatures: [{ bank: 3, signature: '11'.repeat(64) }] });
    const outcome = await cluster.confirm(code).catch(String);
    expectThat(
      !cluster.a.read('successors/after-0.retired.json'),
      'a forged file lures a bank into retiring',
    );
    expectThat(outcome?.includes('which must confirm first'), `the refusal is: ${outcome}`);
    cluster.a.write(file, genuine);
    await cluster.confirm(code);
  }),
  'the code is not that of the prepared recovery': among('a', async (cluster) => {
    const { file } = await cluster.prepare();
    await expectRefusal(cluster.confirm(OTHER_HASH), 'no recovery with that code');
    cluster.a.write(`successors/recovery-${OTHER_HASH}.json`, cluster.a.read(file)!);
    await expectRefusal(cluster.confirm(OTHER_HASH), 'it has another code');
  }),
  'the prepared file is an ordinary link': among('a', async (cluster) => {
    const { recovery: _, ...link } = (await cluster.prepare()).link;
    const code = toHex(reconfigurationDigest(link));
    cluster.a.write(`successors/recovery-${code}.json`, {
      ...reconfigurationDocument(link, null),
      addresses: {},
    });
    await expectRefusal(cluster.confirm(code), 'it has another code');
  }),
  'the prepared file redirects a member': among('a', async (cluster) => {
    const { code, file } = await cluster.prepare();
    cluster.alter(file, { addresses: { a: 'elsewhere:1' } });
    await expectRefusal(cluster.confirm(code), 'Remove that address');
  }),
  'the prepared file has a forged seal': among('a', async (cluster) => {
    await cluster.seal(0);
    const { code, file } = await cluster.prepare();
    cluster.alter(file, { seal: forgedSeal(cluster) });
    await expectRefusal(cluster.confirm(code), `${code}.json`);
  }),
  'the manifest has changed since the second step': among('a', async (cluster) => {
    const { code } = await cluster.prepare();
    await cluster.changeManifest();
    await expectRefusal(cluster.confirm(code), 'does not replace the manifest in force');
  }),
  'the chain has gone on since the second step': among('a', async (cluster) => {
    const { code } = await cluster.prepare();
    await cluster.seal(0);
    await cluster.seal(1);
    await expectRefusal(cluster.confirm(code), 'cannot confirm this recovery');
  }),
  'the store is missing in the third step': among('a', async (cluster) => {
    const { code } = await cluster.prepare();
    loseFiles(cluster.a, /^state\/from-0/);
    await expectRefusal(cluster.confirm(code), 'has no log. If its volume');
  }),
  'the exchange folder is missing in the third step': among('a', async (cluster) => {
    const { code } = await cluster.prepare();
    loseFiles(cluster.a, /^exchange/);
    await expectRefusal(cluster.confirm(code), 'Give the --exchange');
  }),
  'a bank confirms alone, and then confirms another code': among('abcd', async (cluster) => {
    const first = await cluster.prepare();
    const second = await cluster.prepare({ recoverFrom: 6 });
    await expectRefusal(cluster.confirm(first.code), WAITING);
    await expectRefusal(cluster.a.start(), RETIRED);
    await expectRefusal(cluster.confirm(second.code), 'never signs a second one');
  }),
  'a confirmation is forged': among('abcd', async (cluster) => {
    const { code } = await cluster.prepare();
    const signatures = [2, 9].map((bank) => ({ bank, signature: '11'.repeat(64) }));
    cluster.a.write('exchange/recover-from-5/d.confirmation.json', {
      format: 'concordat-recovery-confirmation',
      version: 1,
      signatures,
    });
    await expectRefusal(cluster.confirm(code, 'ab'), WAITING);
  }),
  'a file of confirmations is malformed or padded': among('ab', async (cluster) => {
    const { code } = await cluster.prepare();
    cluster.a.write('exchange/recover-from-5/b.confirmation.json', '{');
    const padding = Array(2).fill({ bank: 1, signature: '11'.repeat(64) });
    cluster.attempt.deliver = ({ kind, text }) => {
      if (kind !== 'confirmation') return text;
      const file = JSON.parse(text);
      return JSON.stringify({ ...file, signatures: [...padding, ...file.signatures] });
    };
    await expectRefusal(cluster.confirm(code, 'ab'), WAITING);
  }),
  'the node has yet to switch to the manifest that it retires': among('a', async (cluster) => {
    await cluster.changeManifest();
    loseFiles(cluster.a, /^state\/from-1/);
    const { code } = await cluster.prepare();
    const onStatus = () =>
      expectThat(cluster.a.read('state/from-1/lock') !== null, 'the node could start meanwhile');
    await cluster.atA((node) => confirmRecovery({ ...node, onStatus }, code));
  }),
  'the third step is repeated after the new store was lost': among('a', async (cluster) => {
    const code = await cluster.recover();
    loseFiles(cluster.a, /^state\/from-5/);
    await cluster.confirm(code);
    await expectRefusal(cluster.a.start(), 'has no log of the recovered manifest');
  }),
  'the third step finds a store under the new name': among('a', async (cluster) => {
    const { code } = await cluster.prepare();
    cluster.a.write('state/from-5/kept', '');
    await cluster.confirm(code);
    expectThat(
      cluster.a.read('state/from-5/kept') !== null && !hasEmptyStore(cluster),
      'the empty store is still usable',
    );
  }),
  'a retired bank starts its node': among('a', async (cluster) => {
    await cluster.retire();
    await expectRefusal(cluster.a.start(), 'successors: ');
    cluster.a.statedLog = 'lost';
    await expectRefusal(cluster.a.start(), RETIRED);
  }),
  'a retired bank is given an ordinary successor': among('a', async (cluster) => {
    await cluster.changeManifest();
    await cluster.retire();
    loseFiles(cluster.a, PLACEHOLDER);
    await expectRefusal(cluster.a.start(), RETIRED);
  }),
  'a placeholder is copied from another bank': among('a', async (cluster) => {
    await cluster.retire();
    loseFiles(cluster.a, /^successors\/after-0\.retired\.json/);
    await expectRefusal(cluster.a.start(), 'placeholder that this bank does not need');
    const verifying = cluster.atA(({ consortium, config, suite }) =>
      followFiles(consortium, reconfigurationsAfter(config.successors, 0), suite),
    );
    await expectRefusal(verifying, 'Get the signed file');
  }),
  'a peer forwards a recovery': among('a', async (cluster) => {
    const link = utf8(await missedRecovery(cluster));
    await expectRefusal(
      cluster.atA(({ consortium, config, suite }) =>
        storeForwarded(consortium, link, config.successors, suite),
      ),
      'only the operator installs',
    );
  }),
  'a recovery is copied into the folder of a running node': among('a', async (cluster) => {
    const link = await missedRecovery(cluster);
    await cluster.a.start();
    cluster.a.write(LINK, link);
    await cluster.scheduler.advance(10_000);
    expectThat(cluster.lines.join().includes('Start the node again'), 'a running node follows a recovery');
  }),
  'retired keys replace the seal before a recovery': among('a', async (cluster) => {
    const unused = cluster.a.backUp();
    await cluster.seal(0);
    const other = cluster.a.read(SEAL)!;
    cluster.a.replaceDisk(unused);
    cluster.a.statedLog = undefined;
    cluster.table = tableOf(1);
    await cluster.seal(0);
    await cluster.recover();
    await cluster.seal(5);
    cluster.a.write(SEAL, other);
    await expectRefusal(auditLedger(cluster, cluster.a), 'epoch 5 does not follow');
  }),
};

/** Runs an attack, and rejects if it breaks a rule. */
export const attack = (title: string): Promise<void> => attackTitled(RECOVERY_ATTACKS, title)();
