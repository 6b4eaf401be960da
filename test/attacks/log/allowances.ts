import { equal, ok } from 'node:assert/strict';
import type { Bls } from '../../../src/crypto/bls/bls.js';
import { encode } from '../../../src/crypto/encoding/encoding.js';
import { MAX_FORGERIES } from '../../../src/extensions/replication/core/engine/allowances.js';
import { MAX_PAYLOAD } from '../../../src/extensions/replication/core/engine/engine.js';
import { LINEAR_ALLOWANCES } from '../../../src/extensions/replication/core/linear/context.js';
import { equivocationCodec } from '../../../src/extensions/replication/core/linear/evidence.js';
import type { LinearMessage } from '../../../src/extensions/replication/core/linear/messages.js';
import { digestOf, proofOf } from '../../../src/extensions/replication/core/pbft/statements.js';
import { MAX_RESENDS } from '../../../src/extensions/replication/core/raft/leader.js';
import { messageCodec, type RaftMessage } from '../../../src/extensions/replication/core/raft/messages.js';
import { simulatedKeys } from '../../campaign/replication/linear/keys.js';
import { Cluster as LinearCluster } from '../../extensions/replication/core/linear/cluster.js';
import { A, B, Cluster as PbftCluster, ROOT, said } from '../../extensions/replication/core/pbft/cluster.js';
import { RaftCluster } from '../../extensions/replication/core/raft/cluster.js';

const FLOOD = 200;
const FIRST_ROUND = { height: 1, round: 0 };
const OTHER_ROOT = ROOT.with(0, 1);

const statusAt = (committed: number): LinearMessage<'status'> => ({
  type: 'status',
  view: 0,
  wish: 0,
  height: 1,
  committed,
  stable: 0,
  asks: true,
  abstains: false,
});

/** Linear engines that count the BLS verifications of replica 1. */
function countingLinear(): { cluster: LinearCluster; flood(message: (i: number) => LinearMessage): number } {
  const { bls } = simulatedKeys(4);
  let verifications = 0;
  const counting: Bls = {
    ...bls,
    fastAggregateVerify: (...args) => {
      verifications++;
      return bls.fastAggregateVerify(...args);
    },
  };
  const cluster = new LinearCluster(4, (index) => (index === 1 ? { bls: counting } : {}));
  return {
    cluster,
    /** Sends replica 1 a flood from replica 3, and returns the number of verifications that it caused. */
    flood(message) {
      verifications = 0;
      for (let i = 0; i < FLOOD; i++) cluster.tell(3, 1, message(i));
      return verifications;
    },
  };
}

/** Returns a certified checkpoint that replica 1 has not reached, because it was cut off. */
function checkpointAhead(cluster: LinearCluster): LinearMessage<'stable'> {
  cluster.lost = ({ to }) => to === 1;
  cluster.propose(0, 1);
  cluster.all({ type: 'checkpoint', index: 1, root: ROOT }, [0, 2, 3]);
  return { type: 'stable', checkpoint: cluster.outputs(0, 'stable')[0]!.checkpoint, gone: false };
}

const countOf = (sent: readonly { message: { type: string } }[], type: string): number =>
  sent.filter(({ message }) => message.type === type).length;

/** Runs an action, and returns the number of signatures that PBFT's replica 1 has verified meanwhile. */
function pbftVerifications(action: (cluster: PbftCluster, i: number) => void): number {
  const cluster = new PbftCluster();
  const { keys } = cluster.members[1]!;
  const { verify } = keys;
  let verifications = 0;
  keys.verify = (...args) => {
    verifications++;
    return verify(...args);
  };
  for (let i = 0; i < FLOOD; i++) action(cluster, i);
  return verifications;
}

/** Floods Raft's leader with a follower's message, and returns the number of appends that this draws. */
function raftResends(message: RaftMessage): number {
  const cluster = RaftCluster.of(3);
  cluster.lost = (_, from, to) => from === 3 || to === 3;
  cluster.campaign(1).settle();
  const bytes = encode(messageCodec, message);
  const flood = (): number =>
    Array.from({ length: FLOOD }).flatMap(() => cluster.step(1, { type: 'message', from: 2, bytes }).send)
      .length;
  const drawn = flood();
  cluster.heartbeat(1);
  equal(flood(), drawn);
  return drawn;
}

/** The bounds on what one peer can make an engine send and verify. */
export const ALLOWANCE_RULES: Record<string, () => void> = {
  'linear sends the same blocks only a few times per heartbeat'() {
    const { cluster, flood } = countingLinear();
    cluster.propose(0, 1);
    flood(() => statusAt(0));
    equal(countOf(cluster.sent, 'blocks'), 1 + LINEAR_ALLOWANCES.repeats);
    cluster.beat(1);
    flood(() => statusAt(0));
    equal(countOf(cluster.sent, 'blocks'), 2 * (1 + LINEAR_ALLOWANCES.repeats));
  },
  'linear limits the bytes of different blocks per heartbeat'() {
    const { cluster, flood } = countingLinear();
    cluster.lost = ({ to }) => to === 3;
    for (let i = 0; i < 17; i++) cluster.all({ type: 'propose', payload: new Uint8Array(MAX_PAYLOAD) }, [0]);
    flood(statusAt);
    equal(countOf(cluster.sent, 'blocks'), 16);
  },
  'linear sends its checkpoint only a few times per heartbeat'() {
    const { cluster, flood } = countingLinear();
    cluster.propose(0, 1);
    cluster.all({ type: 'checkpoint', index: 1, root: ROOT });
    const before = cluster.sent.length;
    flood(() => statusAt(1));
    equal(countOf(cluster.sent.slice(before), 'stable'), LINEAR_ALLOWANCES.answers);
  },
  'linear ignores a peer that sends false certificates'() {
    const { cluster, flood } = countingLinear();
    const certificate = { ...cluster.forger(3).certificate('commit', FIRST_ROUND, ROOT), signers: [0, 2, 3] };
    equal(
      flood(() => ({ type: 'certificate', certificate })),
      MAX_FORGERIES,
    );
  },
  'linear ignores a peer that sends conflicting votes with false signatures'() {
    const { cluster, flood } = countingLinear();
    const vote = cluster.forger(3).vote('prepare', FIRST_ROUND, OTHER_ROOT);
    equal(
      flood((i) => ({ ...vote, value: ROOT.with(1, 10 + i) })),
      MAX_FORGERIES,
    );
  },
  'linear limits the verifications of a valid proof'() {
    const { cluster, flood } = countingLinear();
    const [one, other] = [ROOT, OTHER_ROOT].map((value) =>
      cluster.forger(3).certificate('prepare', FIRST_ROUND, value),
    );
    const proof = encode(equivocationCodec(4), { replica: 3, one: one!, other: other! });
    equal(
      flood(() => ({ type: 'proof', proof })),
      2 * LINEAR_ALLOWANCES.verifications,
    );
  },
  'linear limits the verifications of a valid checkpoint that it has not reached'() {
    const { cluster, flood } = countingLinear();
    const message = checkpointAhead(cluster);
    equal(
      flood(() => message),
      1,
    );
    equal(
      flood(() => ({ ...message, gone: true })),
      LINEAR_ALLOWANCES.verifications,
    );
  },
  'PBFT sends one payload only twice per tick, and limits the bytes of different ones'() {
    const cluster = new PbftCluster();
    cluster.isolate(3);
    const payload = new Uint8Array(MAX_PAYLOAD);
    const digest = digestOf(payload);
    for (let index = 1; index <= 17; index++) {
      cluster.propose(0, payload);
      cluster.say(3, 1, { type: 'want', index, digest });
    }
    equal(countOf(cluster.sent, 'payload'), 16);
    cluster.propose(0, A);
    for (let i = 0; i < 5; i++) cluster.say(3, 2, { type: 'want', index: 18, digest: digestOf(A) });
    equal(countOf(cluster.sent, 'payload'), 16 + 2);
  },
  'PBFT ignores a peer that sends false signatures'() {
    const verifications = pbftVerifications((cluster) => {
      const vote = { ...cluster.members[3]!.sign(said('prepare', 0, 1, A)), replica: 2 };
      cluster.say(3, 1, { type: 'vote', vote });
    });
    equal(verifications, MAX_FORGERIES);
  },
  'PBFT limits the verifications of a valid proof'() {
    const verifications = pbftVerifications((cluster) => {
      const [one, other] = [A, B].map((payload) => cluster.members[3]!.sign(said('prepare', 0, 1, payload)));
      cluster.say(3, 1, { type: 'proof', proof: proofOf(one!, other!) });
    });
    ok(verifications < FLOOD / 4, `${verifications} verifications`);
  },
  'PBFT limits the verifications of votes for ever later views'() {
    const verifications = pbftVerifications((cluster, view) =>
      cluster.say(3, 1, { type: 'vote', vote: cluster.members[3]!.sign(said('commit', view, 1, A)) }),
    );
    ok(verifications < FLOOD / 2, `${verifications} verifications`);
  },
  'Raft limits the entries that heartbeat answers draw'() {
    equal(raftResends({ type: 'heartbeat-answer', abstains: false, term: 1 }), MAX_RESENDS);
  },
  'Raft limits the entries that rejections draw'() {
    equal(
      raftResends({ type: 'rejected', abstains: false, term: 1, index: 0, hint: { index: 0, term: 0 } }),
      MAX_RESENDS,
    );
  },
};
