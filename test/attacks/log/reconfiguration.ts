import { deepEqual, equal, match, ok, throws } from 'node:assert/strict';
import { concatBytes, equalBytes } from '../../../src/crypto/encoding/bytes.js';
import { encode, list } from '../../../src/crypto/encoding/encoding.js';
import {
  Reconfigurer,
  successorFault,
} from '../../../src/extensions/replication/core/hosted/reconfiguration.js';
import { Chain, type DecidedBlock } from '../../../src/extensions/replication/core/linear/block.js';
import { LinearCheckpoints } from '../../../src/extensions/replication/core/linear/checkpoints.js';
import { LinearContext, votersOf } from '../../../src/extensions/replication/core/linear/context.js';
import {
  consentOperation,
  type LogConfiguration,
} from '../../../src/extensions/replication/core/operations/configuration.js';
import { raft } from '../../../src/extensions/replication/core/raft/raft.js';
import { type AuditAnchor, anchorCodec } from '../../../src/extensions/replication/core/state/layout.js';
import { tally } from '../../../src/extensions/replication/sim/log/payments.js';
import { simulatedKeys, simulatedVote } from '../../campaign/replication/linear/keys.js';
import { Cluster } from '../../extensions/replication/core/hosted/cluster.js';
import {
  AUTHENTICATORS,
  CONSORTIUM,
  entry,
  executorOn,
  signed,
} from '../../extensions/replication/core/operations-fixture.js';

const idOf = (manifest: number): Uint8Array => new Uint8Array(32).fill(manifest);
const RIVAL = 9;
const BANKS = ['a', 'b', 'c', 'd'];

/** Returns the manifest with this number. A checkpoint is proven under a manifest if its proof is that one's id. */
const configurationOf = (manifest: number, banks = BANKS): LogConfiguration => ({
  id: idOf(manifest),
  banks,
  quorum: 3,
  predecessors: Array.from({ length: manifest }, (_, earlier) => ({
    id: idOf(earlier),
    isProven: ({ proof }) => equalBytes(proof, idOf(earlier)),
  })),
});

const successorOf = (manifest: number, banks = BANKS) => {
  const configuration = configurationOf(manifest, banks);
  const keys = { authenticator: AUTHENTICATORS[0]!, consortium: CONSORTIUM, roles: null };
  return {
    ...configuration,
    setup: { ...keys, engine: raft(), index: 0, replicas: banks.length, configuration },
  };
};

const consent = (bank: number, successor: number, number = 1, inForce = 0) =>
  signed([consentOperation(idOf(inForce), idOf(successor))], { bank, number });

const finalOf = (
  manifest: number,
  successor: number | null = manifest + 1,
  provenUnder = manifest,
): AuditAnchor => ({
  header: {
    index: 10 * (manifest + 1),
    operations: 0,
    state: idOf(0),
    audit: idOf(0),
    successor: successor === null ? null : idOf(successor),
  },
  proof: idOf(provenUnder),
});

const REQUEST = Uint8Array.of(2);
const responseOf = (...anchors: AuditAnchor[]): Uint8Array =>
  concatBytes(REQUEST, encode(list(anchorCodec, 8, 'anchors'), anchors));

/** Returns the reconfigurer of replica 0 under a manifest, with what it has sent and what a quorum has confirmed. */
function reconfigurerOf(manifest: number, entries: readonly Uint8Array[] = []) {
  const seen = { sent: [] as number[], consents: 0, confirmed: 0 };
  const reconfigurer = new Reconfigurer(
    entries,
    { index: 0, replicas: 4, configuration: configurationOf(manifest) },
    {
      send: (to) => seen.sent.push(to),
      sendToSuccessor: () => {},
      timer: () => {},
      submit: () => seen.consents++,
      confirmed: () => seen.confirmed,
    },
  );
  return { reconfigurer, seen };
}

/** Returns whether a replica that joins the third manifest accepts this response. */
function accepts(...anchors: AuditAnchor[]): boolean {
  const { reconfigurer } = reconfigurerOf(2);
  reconfigurer.intercept(1, responseOf(...anchors), undefined);
  return reconfigurer.restart !== null;
}

/** The rules by which a log closes, and by which a replica moves to the next manifest. */
export const RECONFIGURATION_RULES: Readonly<Record<string, () => void>> = {
  'the log closes only when a quorum of banks names one successor'() {
    const executor = executorOn({ configuration: configurationOf(0) });
    entry(executor, consent(0, 1), consent(0, 1, 2), consent(1, 1), consent(2, RIVAL));
    equal(executor.successor, null);
    const closing = entry(executor, consent(3, 1), signed([tally('x')], { bank: 2, number: 2 }));
    deepEqual(closing.successor, idOf(1));
    ok(closing.root && executor.get('tally/x'));
    deepEqual(entry(executor, signed([tally('y')], { number: 3 })), { type: 'discarded' });
    deepEqual([executor.applied, executor.get('tally/y')], [2, null]);
  },

  'a bank’s latest consent counts, in whatever order its batches are executed'() {
    const executor = executorOn({ configuration: configurationOf(0) });
    entry(executor, consent(0, RIVAL, 2), consent(1, 1), consent(2, 1));
    entry(executor, consent(0, 1, 1));
    equal(executor.successor, null);
    deepEqual(entry(executor, consent(0, 1, 3)).successor, idOf(1));
  },

  'consents that were meant for an earlier manifest close nothing'() {
    const executor = executorOn({ configuration: configurationOf(1) });
    equal(entry(executor, ...[0, 1, 2, 3].map((bank) => consent(bank, RIVAL))).successor, undefined);
  },

  'final checkpoints from a peer must lead from the first manifest to this one'() {
    ok(accepts(finalOf(0), finalOf(1)));
    ok(!accepts(finalOf(0), finalOf(1, null)));
    ok(!accepts(finalOf(0), finalOf(1, RIVAL)));
    ok(!accepts(finalOf(0, RIVAL), finalOf(1)));
    ok(!accepts(finalOf(0), finalOf(1, 2, 0)));
    ok(!accepts(finalOf(0)));
    ok(!accepts());
  },

  'each peer gets one response and one verification in a period'() {
    const { reconfigurer, seen } = reconfigurerOf(1);
    for (const anchor of [finalOf(0, RIVAL), finalOf(0)])
      reconfigurer.intercept(1, responseOf(anchor), undefined);
    equal(reconfigurer.restart === null, true);
    reconfigurer.intercept(2, responseOf(finalOf(0)), undefined);
    reconfigurer.onRestarted(reconfigurer.restart!);
    for (const from of [1, 1, 2, 1]) reconfigurer.intercept(from, REQUEST, undefined);
    reconfigurer.onTimer();
    reconfigurer.intercept(1, REQUEST, undefined);
    deepEqual(seen.sent, [1, 2, 1]);
  },

  'messages under another manifest never reach the engine'() {
    const { reconfigurer } = reconfigurerOf(0);
    reconfigurer.consent(successorOf(1));
    const isDropped = (manifest: number): boolean =>
      reconfigurer.intercept(1, Uint8Array.of(0, 1), idOf(manifest));
    deepEqual([0, 1, RIVAL].map(isDropped), [false, true, true]);
  },

  'a replica keeps its engine until a quorum has the final state'() {
    const { reconfigurer, seen } = reconfigurerOf(0);
    reconfigurer.consent(successorOf(1));
    reconfigurer.onFinalStable(finalOf(0));
    equal(reconfigurer.restart, null);
    seen.confirmed = 10;
    deepEqual(reconfigurer.restart, { earlier: [finalOf(0)], setup: reconfigurer.successor!.setup });
  },

  'the linear engine signs the final checkpoint even after another one in its block'() {
    const { manifest, bls } = simulatedKeys(4);
    const signedDigests: Uint8Array[] = [];
    const sign = (digest: Uint8Array): Uint8Array => {
      signedDigests.push(digest);
      return simulatedVote(AUTHENTICATORS[1]!, digest);
    };
    const settings = { timeout: 2, heartbeat: 1, votes: 'leader', payloads: 3, gather: 0, kept: 0 } as const;
    const chain = new Chain();
    chain.add({
      block: { view: 0, first: 1, payloads: [REQUEST, REQUEST, REQUEST] },
    } as unknown as DecidedBlock);
    const checkpoints = new LinearCheckpoints(
      new LinearContext(1, votersOf(manifest), bls, sign, settings),
      chain,
    );
    for (const index of [1, 2, 3]) checkpoints.onLocalCheckpoint(index, idOf(index), 0, index === 3);
    equal(signedDigests.length, 2);
  },

  'a switch of manifest is reported only once it is durable'() {
    const cluster = new Cluster('raft', { configuration: configurationOf(0) });
    const disk = cluster.disks[0]!;
    const host = cluster.hosts[0]!;
    const oldExecutor = host.executor;
    const sync = disk.sync.bind(disk);
    // The switch replaces the executor, so the disk fails in that very step.
    disk.sync = () => {
      if (host.executor !== oldExecutor) disk.failing = 'sync';
      sync();
    };
    const call = cluster.reconfigure(0, successorOf(1));
    for (const index of [1, 2, 3]) cluster.reconfigure(index, configurationOf(1));
    cluster.run(10_000);
    equal(cluster.failures.length, 1);
    deepEqual(call, { error: { code: 'REPLICA_STOPPED' } });
  },

  'a refused consent is submitted again'() {
    const { reconfigurer, seen } = reconfigurerOf(0);
    reconfigurer.consent(successorOf(1));
    reconfigurer.onTimer();
    reconfigurer.onConsentRefused();
    reconfigurer.onTimer();
    equal(seen.consents, 2);
  },

  'a log that has moved on is not opened under its old manifest'() {
    const { reconfigurer } = reconfigurerOf(1);
    reconfigurer.onRestarted({ earlier: [finalOf(0)], setup: undefined });
    equal(reconfigurerOf(1, reconfigurer.entries).reconfigurer.isJoining, false);
    throws(() => reconfigurerOf(0, reconfigurer.entries), { code: 'STORE_FOREIGN' });
  },

  'no bank consents to a successor that could not continue the log'() {
    const current = { configuration: configurationOf(1), index: 0, engine: raft() };
    const faultOf = (successor: Parameters<typeof successorFault>[1]): string =>
      successorFault(current, successor, 1) ?? '';
    equal(faultOf(successorOf(2, ['a', 'c', 'd', 'e'])), '');
    match(faultOf(successorOf(2, ['a', 'd', 'e', 'f'])), /3 must stay/);
    match(faultOf({ id: idOf(0), banks: BANKS }), /already run/);
    match(faultOf(successorOf(2, ['b', 'a', 'c', 'd'])), /another bank/);
    match(faultOf(successorOf(3)), /predecessors/);
    match(faultOf({ ...successorOf(2), id: idOf(RIVAL) }), /another manifest/);
  },
};
