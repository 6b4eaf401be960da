import { describe, expect, it } from 'vitest';
import { ProvenKey } from '../../../../../src/crypto/bls/bls.js';
import { loadBls } from '../../../../../src/crypto/bls/load.js';
import {
  type Block,
  digestOf,
  MAX_BLOCK,
} from '../../../../../src/extensions/replication/core/linear/block.js';
import { MAX_UNSTABLE } from '../../../../../src/extensions/replication/core/linear/checkpoints.js';
import { verifyLinearProof } from '../../../../../src/extensions/replication/core/linear/evidence.js';
import { MAX_BUFFERED } from '../../../../../src/extensions/replication/core/linear/linear.js';
import { LEADER_TIMER } from '../../../../../src/extensions/replication/core/linear/view-synchronizer.js';
import { simulatedKeys } from '../../../../campaign/replication/linear/keys.js';
import { Cluster, type Sent } from './cluster.js';

const root = new Uint8Array(32);
const FIRST = { height: 1, round: 0, justification: null };
const blockOf = (value: number, rest: Partial<Block> = {}): Block => ({
  view: 0,
  first: 1,
  payloads: [Uint8Array.of(value)],
  ...rest,
});
const cutOff =
  (replica: number) =>
  ({ from, to }: Sent) =>
    from === replica || to === replica;
const decides = ({ message }: Sent) =>
  message.type === 'certificate' && message.certificate.phase === 'commit';
const refusal = (from: number, code: string) => ({
  persist: [],
  send: [],
  output: [{ type: 'refused', from, code }],
});

describe('the cost of a block', () => {
  it('is seven messages and under 1,000 bytes for each follower among 31, with its checkpoint', () => {
    const cluster = new Cluster(31);
    const before = cluster.sent.length;
    cluster.propose(0, 1);
    cluster.all({ type: 'checkpoint', index: 1, root });
    const sent = cluster.sent.slice(before);
    expect(new Set(cluster.status('stable'))).toEqual(new Set([1]));
    expect(sent.length).toBe(7 * 30);
    expect(sent.reduce((sum, { size }) => sum + size, 0) / 30).toBeLessThan(1000);
  });

  it('is 4n − 1 verifications, for one payload or for 32', () => {
    const { bls } = simulatedKeys(4);
    let checks = 0;
    const cluster = new Cluster(4, () => ({
      bls: { ...bls, fastAggregateVerify: (...all) => ++checks > 0 && bls.fastAggregateVerify(...all) },
    }));
    cluster.propose(0, ...Array(40).keys());
    for (let index = 1; index <= 33; index++) cluster.all({ type: 'checkpoint', index, root });
    expect(cluster.order(3)).toEqual([...Array(33).keys()]);
    expect(checks).toBe(2 * 15);
  });

  it('is shared by the payloads that came while the last one was decided, and waits for no others', () => {
    const cluster = new Cluster();
    cluster.propose(0, 1, 2, 3);
    cluster.propose(0, 4);
    const sizes = cluster.sent.flatMap(({ to, message }) =>
      to === 1 && message.type === 'proposal' ? [message.block.payloads.length] : [],
    );
    expect(sizes).toEqual([1, 2, 1]);
  });

  it('includes no certificate from the leader if votes go to all', () => {
    const cluster = new Cluster(4, () => ({ votes: 'all' }));
    cluster.lost = ({ message }) => message.type === 'certificate';
    cluster.propose(0, 1, 2);
    expect(cluster.status('committed')).toEqual([2, 2, 2, 2]);
  });
});

describe('leaders', () => {
  it('stay in office if only f replicas complain, and those replicas keep voting', () => {
    const cluster = new Cluster();
    cluster.complain(2);
    cluster.lost = cutOff(3);
    cluster.propose(0, 1);
    expect([cluster.status('view'), cluster.order(2)]).toEqual([[0, 0, 0, 0], [1]]);
  });

  it.each(['whole', 'compacted'])(
    'propose again a block that only an unreachable replica has decided, after restarts from %s logs',
    (kind) => {
      const cluster = new Cluster();
      cluster.lost = (sent) => decides(sent) || sent.to === 1;
      cluster.propose(0, 7);
      expect(cluster.status('committed')).toEqual([1, 0, 0, 0]);
      cluster.lost = cutOff(0);
      for (const i of [2, 3])
        cluster.restart(i, kind === 'whole' ? undefined : cluster.nodes[i]!.engine.compact());
      cluster.complain(2, 3);
      cluster.propose(1, 8);
      expect(cluster.order(1)).toEqual([7, 8]);
      expect(cluster.status('leader')).toEqual([0, 1, 1, 1]);
    },
  );

  it.each([1, 2])('begin without a pause though replica %i has missed the last decision', (late) => {
    const cluster = new Cluster();
    cluster.lost = cutOff(late);
    cluster.propose(0, 7);
    cluster.lost = cutOff(0);
    cluster.complain(2, 3);
    expect(cluster.status('committed')).toEqual([1, 2, 2, 2]);
  });

  it('gain no time by deciding other operations, and their timeout doubles after f + 1 have failed', () => {
    const cluster = new Cluster();
    const { timers } = cluster.nodes[3]!;
    cluster.all({ type: 'waiting', operation: root });
    timers.clear();
    cluster.propose(0, 1);
    expect(timers.has(LEADER_TIMER)).toBe(false);
    for (const expected of [5000, 10_000, 20_000]) {
      cluster.complain(2, 3);
      expect(timers.get(LEADER_TIMER)).toBe(expected);
    }
    cluster.all({ type: 'waiting', operation: null });
    expect(timers.get(LEADER_TIMER)).toBeNull();
  });

  it('cannot hide decisions from a replica, or keep checkpoints from becoming stable', () => {
    const cluster = new Cluster();
    cluster.lost = ({ from, to, message }) => from === 0 && (to === 3 || message.type === 'stable');
    cluster.propose(0, 1);
    cluster.beat(3);
    cluster.all({ type: 'checkpoint', index: 1, root });
    cluster.beat(2);
    expect(cluster.status('stable')).toEqual([1, 1, 1, 1]);
  });

  it.each(['proposal', 'vote', 'certificate', 'timeout', 'status'])(
    'go on after every %s was lost',
    (type) => {
      const cluster = new Cluster();
      cluster.lost = ({ message }) => message.type === type;
      cluster.complain(2, 3);
      cluster.lost = () => false;
      cluster.beat(2);
      expect(cluster.status('committed')).toEqual([1, 1, 1, 1]);
    },
  );
});

describe('the linear engine refuses', () => {
  it.each([
    ['bad-block', blockOf(1, { first: 2 })],
    ['bad-block', blockOf(1, { view: 4 })],
    ['bad-block', blockOf(1, { payloads: [] })],
    ['bad-block', blockOf(1, { payloads: [new Uint8Array(MAX_BLOCK), root] })],
    ['bad-payload', blockOf(1, { payloads: [new Uint8Array()] })],
    ['bad-payload', blockOf(255)],
  ])('a proposal with a %s (%#)', (code, block) => {
    const cluster = new Cluster();
    expect(cluster.tell(0, 1, cluster.forger(0).propose({ ...FIRST, block }))).toMatchObject(
      refusal(0, code),
    );
  });

  it('a proposal that the leader has not sent, or not signed', () => {
    const cluster = new Cluster();
    const proposal = cluster.forger(2).propose({ ...FIRST, block: blockOf(1) });
    expect(cluster.tell(2, 1, proposal)).toMatchObject(refusal(2, 'not-the-leader'));
    expect(cluster.tell(0, 1, proposal)).toMatchObject(refusal(0, 'bad-signature'));
  });

  it.each([
    ['is only prepared', 'prepare', [0, 2, 3], 1, 'bad-block'],
    ['is not the certified one', 'commit', [0, 2, 3], 2, 'bad-block'],
    ['too few have decided', 'commit', [0, 2], 1, 'bad-certificate'],
  ] as const)('a block of the past that %s', (_, phase, signers, value, code) => {
    const cluster = new Cluster();
    const certificate = cluster.forger(...signers).certificate(phase, FIRST, digestOf(blockOf(value)));
    expect(
      cluster.tell(0, 1, { type: 'blocks', blocks: [{ block: blockOf(1), certificate }] }),
    ).toMatchObject(refusal(0, code));
  });

  it.each([
    ['another height', { height: 2, round: 0 }, [0, 2, 3], 1],
    ['the round to come', { height: 1, round: 1 }, [0, 2, 3], 1],
    ['too few', FIRST, [0, 2], 1],
    ['another block', FIRST, [0, 2, 3], 2],
  ])('a lock of %s', (_, place, signers, value) => {
    const cluster = new Cluster();
    cluster.lost = ({ message }) => message.type === 'timeout';
    cluster.complain(2, 3);
    const forger = cluster.forger(...signers);
    const lock = {
      block: blockOf(1),
      certificate: forger.certificate('prepare', place, digestOf(blockOf(value))),
    };
    expect(cluster.tell(0, 1, forger.timeout({ height: 1, round: 1 }, lock))).toMatchObject(
      refusal(0, 'bad-lock'),
    );
  });

  it.each([{ heartbeat: 5000 }, { sign: () => new Uint8Array(96) }])('the option %o', (option) => {
    expect(() => new Cluster(4, () => option)).toThrow(`"${Object.keys(option)[0]}"`);
  });

  it('a log with a gap or garbage, but not one that is only truncated', () => {
    const cluster = new Cluster();
    cluster.propose(0, 1, 2);
    cluster.complain(2, 3);
    const { log } = cluster.nodes[1]!;
    for (const end of log.keys()) cluster.restart(1, log.slice(0, end));
    for (const bad of [log.slice(1), log.toSpliced(4, 1), [root]])
      expect(() => cluster.restart(1, bad)).toThrow(expect.objectContaining({ code: 'ENGINE_LOG_CORRUPT' }));
  });

  it('to continue with a state that differs from a quorum’s', () => {
    const cluster = new Cluster();
    cluster.propose(0, 1);
    cluster.step(3, { type: 'checkpoint', index: 1, root: root.with(0, 1) });
    expect(() => cluster.all({ type: 'checkpoint', index: 1, root }, [0, 1, 2])).toThrow(
      'differs from that of replicas 0, 1, 2',
    );
  });
});

describe('a replica that was away', () => {
  function away(): Cluster {
    const cluster = new Cluster(4, () => ({ kept: 0 }));
    cluster.lost = cutOff(3);
    cluster.propose(0, 1, 2, 3, 4);
    cluster.all({ type: 'checkpoint', index: 3, root }, [0, 1, 2]);
    cluster.lost = () => false;
    return cluster;
  }

  it('goes on from a state in the middle of a block, and votes again', () => {
    const cluster = away();
    cluster.beat(1);
    cluster.all({ type: 'restored', checkpoint: cluster.outputs(3, 'behind')[0]!.checkpoint }, [3]);
    cluster.lost = cutOff(2);
    cluster.propose(0, 5);
    expect(cluster.order(3)).toEqual([4, 5]);
  });

  it('fetches a state that only one peer reports only if no peer supplies the blocks', () => {
    const cluster = away();
    cluster.lost = ({ from }) => from === 1 || from === 2;
    cluster.beat(1);
    expect(cluster.outputs(3, 'behind')).toEqual([]);
    cluster.beat(2);
    expect(cluster.outputs(3, 'behind')).toHaveLength(1);
  });
});

describe('the linear engine limits', () => {
  it('blocks, while no checkpoint becomes stable', () => {
    const cluster = new Cluster();
    cluster.lost = ({ message }) => message.type === 'checkpoint';
    for (let index = 1; index <= MAX_UNSTABLE; index++) {
      cluster.propose(0, 1);
      cluster.all({ type: 'checkpoint', index, root });
    }
    cluster.propose(0, 2);
    expect(cluster.order(1)).not.toContain(2);
    cluster.lost = () => false;
    cluster.beat(2);
    expect(cluster.order(1)).toContain(2);
    expect(cluster.nodes[1]!.engine.compact()).toHaveLength(3);
  });

  it('the compacted log of a height, after any number of rounds', () => {
    const cluster = new Cluster();
    cluster.lost = ({ message }) => message.type === 'vote' && message.phase === 'commit';
    for (let i = 0; i < 20; i++) cluster.complain(2, 3);
    expect(cluster.nodes[1]!.engine.status).toMatchObject({ view: 20, committed: 0 });
    expect(cluster.nodes[1]!.engine.compact()).toHaveLength(8);
  });

  it('buffered messages for future heights, and answers to repeated requests', () => {
    const cluster = new Cluster();
    cluster.all({ type: 'propose', payload: new Uint8Array(MAX_BLOCK) }, [0]);
    for (let i = 0; i < 50; i++)
      cluster.tell(3, 1, cluster.forger(3).vote('commit', { height: 9 + i, round: 0 }, root));
    expect(cluster.outputs(1, 'refused')).toHaveLength(50 - MAX_BUFFERED);
    for (let i = 0; i < 50; i++)
      cluster.tell(3, 1, {
        type: 'status',
        view: 0,
        wish: 0,
        height: 1,
        committed: 0,
        stable: 0,
        asks: true,
        abstains: false,
      });
    expect(cluster.sent.filter(({ message }) => message.type === 'blocks')).toHaveLength(1);
  });
});

describe('with real signatures', () => {
  it('a leader that proposes twice is replaced at once, and an outsider can verify the evidence', async () => {
    const bls = await loadBls();
    const secrets = [1, 2, 3, 4].map((byte) => root.with(31, byte));
    const manifest = {
      consortiumId: root,
      faults: 1,
      keys: secrets.map((secret) => ProvenKey.ofSecret(secret)),
    };
    const cluster = new Cluster(4, (index) => ({
      manifest,
      bls,
      sign: (digest) => bls.sign(secrets[index]!, digest),
    }));
    cluster.lost = ({ to }) => to === 0;
    for (const value of [1, 2]) {
      cluster.restart(0, []);
      cluster.propose(0, value);
    }
    cluster.propose(1, 3);
    expect(cluster.order(2)).toEqual([3]);
    const { proof } = cluster.outputs(2, 'proven')[0]!;
    expect(verifyLinearProof({ manifest, bls }, proof)).toBe(0);
    expect(
      verifyLinearProof({ manifest: { ...manifest, consortiumId: secrets[0]! }, bls }, proof),
    ).toBeNull();
    for (const at of [0, 1, 2, 3, 10, 38, 60, proof.length - 1])
      expect(verifyLinearProof({ manifest, bls }, proof.with(at, proof[at]! ^ 1))).toBeNull();
    expect(verifyLinearProof({ manifest, bls }, proof.slice(1))).toBeNull();
  });
});
