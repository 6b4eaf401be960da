/**
 * Scripted attacks on the replication engines, for rules that need a precise order of messages: those of a
 * replica that lost its log, and those that random scenarios rarely put to the test.
 */
import { digestOf } from '../../src/extensions/replication/core/linear/block.js';
import { Cluster as LinearCluster } from '../extensions/replication/core/linear/cluster.js';
import {
  A,
  B,
  isKind,
  Cluster as PbftCluster,
  ROOT,
  said,
  status,
} from '../extensions/replication/core/pbft/cluster.js';
import { RaftCluster } from '../extensions/replication/core/raft/cluster.js';
import type { Attacks } from './attack.js';

/** Returns the messages of the rules that are broken. */
const broken = (rules: Record<string, boolean>): string[] => Object.keys(rules).filter((rule) => rules[rule]);

const blockOf = (first: number, value: number) => ({ view: 0, first, payloads: [Uint8Array.of(value)] });

/** Replica 1 loses its log, and restarts once more from the compacted one. */
function loseLinearLog(cluster: LinearCluster): void {
  cluster.restart(1, [], 0, true);
  cluster.restart(1, cluster.nodes[1]!.engine.compact());
}

/** The Byzantine leader offers replica 1 a second block. Returns whether it has then voted for two. */
function votesTwice(cluster: LinearCluster, height: number): boolean {
  const proposal = { height, round: 0, block: blockOf(height, 9), justification: null };
  cluster.tell(0, 1, cluster.forger(0).propose(proposal));
  const values = cluster.sent.flatMap(({ from, message }) =>
    from === 1 && message.type === 'vote' && message.height === height ? [message.value.join()] : [],
  );
  return new Set(values).size > 1;
}

const LINEAR: Attacks = {
  'linear: a second block for a replica that forgot its vote'() {
    const cluster = new LinearCluster();
    cluster.lost = ({ to }) => to !== 1;
    cluster.propose(0, 1);
    loseLinearLog(cluster);
    return broken({ 'double-vote: it votes for both blocks': votesTwice(cluster, 1) });
  },

  'linear: a view change after a replica forgot its lock'() {
    const cluster = new LinearCluster();
    cluster.lost = ({ message }) => message.type === 'vote' && message.phase === 'commit';
    cluster.propose(0, 1);
    cluster.restart(2, [], 0, true);
    cluster.complain(0, 1, 3);
    return broken({
      'double-vote: its timeout denies its lock': cluster.sent.some(
        ({ from, message }) => from === 2 && message.type === 'timeout',
      ),
    });
  },

  'linear: old blocks for a replica that found its nonce in a transferred state'() {
    const cluster = new LinearCluster();
    cluster.propose(0, 1);
    cluster.lost = ({ to }) => to !== 1;
    cluster.propose(0, 2);
    loseLinearLog(cluster);
    cluster.step(1, { type: 'nonce-ordered', index: 2 });
    const block = blockOf(1, 1);
    const certificate = cluster
      .forger(0, 2, 3)
      .certificate('commit', { height: 1, round: 0 }, digestOf(block));
    cluster.tell(0, 1, { type: 'blocks', blocks: [{ block, certificate }] });
    return broken({ 'double-vote: it votes at the height of its nonce': votesTwice(cluster, 2) });
  },

  'linear: the leader loses its log, rejoins and is needed'() {
    const cluster = new LinearCluster();
    cluster.propose(0, 1);
    cluster.restart(0, [], 0, true);
    cluster.beat(2);
    if (cluster.status('view').includes(0)) return ['termination: the others wait for an abstaining leader'];
    cluster.propose(1, 2);
    cluster.step(0, { type: 'nonce-ordered', index: cluster.status('committed')[0]! });
    cluster.propose(1, 3);
    cluster.lost = ({ from }) => from === 3;
    cluster.propose(1, 4);
    return broken({
      'termination: it does not vote again': cluster.order(0).join() !== '1,2,3,4',
      'accusation: it reports a loss that was declared': cluster.outputs(0, 'rolled-back').length > 0,
    });
  },

  'linear: a log is rolled back in silence'() {
    return [[1], [1, 2]].flatMap((values) => {
      const cluster = new LinearCluster();
      // Replica 1 signs only the last block, which is at its open height or beyond.
      for (const value of values) {
        cluster.lost = ({ from }) => from === (value === values.at(-1) ? 3 : 1);
        cluster.propose(0, value);
      }
      cluster.restart(1, [], values.length - 1);
      cluster.beat(2);
      return broken({ 'rollback: it goes unnoticed': cluster.outputs(1, 'rolled-back').length === 0 });
    });
  },

  'linear: a junk vote between two real ones'() {
    const cluster = new LinearCluster();
    const vote = (value: number) =>
      cluster.forger(3).vote('prepare', { height: 1, round: 0 }, digestOf(blockOf(1, value)));
    for (const message of [vote(1), { ...vote(2), signature: vote(1).signature }, vote(3)])
      cluster.tell(3, 0, message);
    return broken({ 'evidence: the equivocation is hidden': cluster.outputs(0, 'proven').length === 0 });
  },
};

const WINDOW = 4;

/** Orders one payload, and makes a checkpoint at every second index. */
function order(cluster: PbftCluster, primary: number): void {
  cluster.propose(primary, A);
  for (const [i, { status }] of cluster.engines.entries())
    if (status.committed % 2 === 0)
      cluster.step(i, { type: 'checkpoint', index: status.committed, root: ROOT });
}

/** Replica 3 loses its log and restarts once more from the compacted one. Its nonce is ordered at index 1. */
function losePbftLog(cluster: PbftCluster): void {
  cluster.restart(3, [], true);
  cluster.restart(3, cluster.engines[3]!.compact());
  order(cluster, 0);
  cluster.step(3, { type: 'nonce-ordered', index: 1 });
}

const preparesOf = ({ sent }: PbftCluster, replica: number, view: number): number =>
  sent.filter(
    (each) =>
      each.from === replica &&
      isKind(each, 'prepare') &&
      'vote' in each.message &&
      each.message.vote.view === view,
  ).length;

const sentViewChange = ({ sent }: PbftCluster, replica: number): boolean =>
  sent.some(({ from, message }) => from === replica && message.type === 'view-change');

const PBFT: Attacks = {
  'pbft: a view change while the window may hold forgotten certificates'() {
    const cluster = new PbftCluster(4, { window: WINDOW });
    losePbftLog(cluster);
    for (let index = 2; index < WINDOW; index++) order(cluster, 0);
    cluster.timeOut(1, 2);
    return broken({
      'order: its view change may leave out a certificate': sentViewChange(cluster, 3),
      'double-vote: it prepares where it may have prepared before': preparesOf(cluster, 3, 0) > 0,
    });
  },

  'pbft: a forgotten view change, and a replica that is needed again'() {
    const cluster = new PbftCluster(4, { window: WINDOW });
    // Only replica 3 hears the complaints. Its view change, which claims nothing, stays in the network.
    cluster.isolate(3);
    for (const from of [0, 1]) cluster.say(from, 3, { ...status(0), complains: true });
    cluster.heal();
    losePbftLog(cluster);
    for (let index = 2; index <= WINDOW + 2; index++) order(cluster, 0);
    if (preparesOf(cluster, 3, 0) > 0) return ['order: it votes in a view that it has left'];
    cluster.isolate(0);
    cluster.timeOut(1, 2);
    cluster.propose(1, B);
    return broken({ 'termination: it does not vote again': !cluster.orders[3]!.endsWith('2') });
  },

  'pbft: the primary loses its log'() {
    const cluster = new PbftCluster();
    cluster.propose(0, A);
    cluster.restart(0, [], true);
    cluster.propose(0, B);
    cluster.tick(3);
    return broken({
      'double-vote: it proposes again': cluster.sent.some(
        ({ message }) => message.type === 'pre-prepare' && message.payload[0] === B[0],
      ),
      'termination: the others wait for an abstaining primary': cluster.views.includes(0),
    });
  },

  'pbft: an unfit primary of a view that no quorum has reached'() {
    const cluster = new PbftCluster();
    cluster.isolate(3);
    cluster.say(1, 3, { ...status(1), abstains: true });
    cluster.say(2, 3, status(1));
    const complains = cluster.sent.some(
      ({ from, message }) => from === 3 && message.type === 'status' && message.complains,
    );
    return broken({ 'order: a view change can be two views ahead of the quorum': complains });
  },

  'pbft: a log is rolled back in silence'() {
    const signed = (cluster: PbftCluster, kind: 'commit' | 'checkpoint', index: number) =>
      cluster.say(2, 1, { type: 'certificate', certificate: cluster.certificate(said(kind, 0, index, A)) });
    const evidence: Record<string, (cluster: PbftCluster) => void> = {
      commit: (cluster) => signed(cluster, 'commit', 1),
      checkpoint: (cluster) => signed(cluster, 'checkpoint', WINDOW + 1),
      'view change': (cluster) => {
        cluster.isolate(3);
        cluster.timeOut(1, 2);
        cluster.restart(1, []);
        cluster.say(2, 1, cluster.sent.find(({ message }) => message.type === 'new-view')!.message);
      },
    };
    return Object.entries(evidence).flatMap(([name, show]) => {
      const cluster = new PbftCluster(4, { window: WINDOW });
      show(cluster);
      return cluster.outputsOf(1, 'rolled-back').length > 0 ? [] : [`rollback: its ${name} goes unnoticed`];
    });
  },

  'pbft: a proposal before the new-view message'() {
    const cluster = new PbftCluster();
    // A is committed at replica 0 alone. Then all move to view 1, whose primary does not start it.
    cluster.loses = (sent) => isKind(sent, 'commit') && sent.to !== 0;
    cluster.propose(0, A);
    cluster.loses = () => true;
    for (const to of [1, 2, 3]) for (const from of [0, (to % 3) + 1]) cluster.say(from, to, status(1));
    cluster.propose(1, B);
    const isEarly = preparesOf(cluster, 1, 1) > 0;
    for (const to of [2, 3]) cluster.prePrepare(1, to, 1, B, 1);
    return broken({
      'order: a backup prepares against a committed entry': preparesOf(cluster, 2, 1) > 0,
      'order: the primary proposes before it knows what is prepared': isEarly,
    });
  },
};

/** Returns three replicas of which the first leads and has committed three entries everywhere. */
const ledByFirst = (): RaftCluster => RaftCluster.of(3).campaign(1).settle().propose(1, 2).settle();

/** Replica 2 loses its log, and restarts once more from the compacted one. */
function loseRaftLog(cluster: RaftCluster): RaftCluster {
  cluster.start(2, [], { lost: true });
  return cluster.start(2, cluster.at(2).compact());
}

const leads = (cluster: RaftCluster, id: number): boolean => cluster.at(id).status.role === 'leader';

const RAFT: Attacks = {
  'raft: a candidate without an entry that the replica forgot'() {
    const cluster = ledByFirst().isolate(3).propose(1).settle();
    loseRaftLog(cluster).heal().isolate(1).campaign(3).settle();
    return broken({ 'order: a leader lacks a committed entry': leads(cluster, 3) });
  },

  'raft: an election timeout after a forgotten term as leader'() {
    const cluster = RaftCluster.of(3).isolate(3).campaign(2).settle().propose(2).settle();
    loseRaftLog(cluster).heal().isolate(1).campaign(2).settle();
    return broken({ 'order: a leader lacks a committed entry': leads(cluster, 2) });
  },

  'raft: a majority that needs the abstaining replica'() {
    const cluster = loseRaftLog(ledByFirst()).isolate(3).heartbeat(1).settle().propose(1).settle();
    if (cluster.applied(2) < 3) return ['termination: it stays behind'];
    if (cluster.applied(1) > 3)
      return ['order: its acknowledgement counts, although it may have left the term'];
    cluster.step(2, { type: 'nonce-ordered', index: 3 });
    cluster.heartbeat(1).settle();
    return broken({ 'termination: it does not count after it has rejoined': cluster.applied(1) < 4 });
  },

  'raft: a leader whose only follower abstains'() {
    const cluster = RaftCluster.of(3, 0, { checkQuorum: true }).campaign(1).settle();
    loseRaftLog(cluster).isolate(3).timeout(1).heartbeat(1).settle().timeout(1);
    return broken({ 'termination: it leads without a majority': leads(cluster, 1) });
  },

  'raft: a backup with entries that were replaced'() {
    const cluster = RaftCluster.of(3).campaign(2).settle().isolate(2).propose(2, 3);
    const backup = cluster.at(2).compact();
    cluster.heal().campaign(1).settle().propose(1, 2).settle();
    cluster.start(2, backup, { lost: true }).heartbeat(1).deliver(2);
    const isWrong = cluster.applied(2) > 1;
    cluster.settle();
    return broken({
      'order: it commits replaced entries': isWrong,
      'termination: it stays behind': cluster.terms(2).join() !== cluster.terms(1).join(),
    });
  },

  'raft: a log is rolled back in silence'() {
    return [false, true].flatMap((isCompacted) => {
      const cluster = ledByFirst().isolate(2).propose(1).settle().heal();
      if (isCompacted) cluster.compact(1, 4);
      cluster.start(2, []).heartbeat(1).settle();
      return broken({ 'rollback: it goes unnoticed': !cluster.rolledBack.has(2) });
    });
  },

  'raft: an election timeout during a state transfer'() {
    const cluster = ledByFirst().isolate(2).propose(1).settle().compact(1, 4).heal();
    cluster.restores = false;
    cluster.heartbeat(1).settle().campaign(2);
    return broken({
      'state: it stands for election without a state': cluster.at(2).status.role !== 'follower',
    });
  },

  'raft: an election timeout after the loss of the state'() {
    const cluster = ledByFirst().compact(2, 3);
    cluster.start(2, cluster.at(2).compact(), { applied: 0 }).campaign(2).settle();
    return broken({ 'state: it leads without a state': leads(cluster, 2) });
  },
};

/** Returns the attacks on the three engines, by title. */
export const engineAttacks = (): Attacks => ({ ...LINEAR, ...PBFT, ...RAFT });
