import { describe, expect, it } from 'vitest';
import { equalBytes, joinBytes } from '../../../../../src/crypto/encoding/bytes.js';
import { encode } from '../../../../../src/crypto/encoding/encoding.js';
import { MAX_PAYLOAD } from '../../../../../src/extensions/replication/core/engine/engine.js';
import { messageCodec } from '../../../../../src/extensions/replication/core/pbft/messages.js';
import { NULL_REQUEST } from '../../../../../src/extensions/replication/core/pbft/new-view.js';
import { pbft } from '../../../../../src/extensions/replication/core/pbft/pbft.js';
import {
  digestOf,
  type PbftCommittee,
  proofOf,
  verifyPbftProof,
} from '../../../../../src/extensions/replication/core/pbft/statements.js';
import { A, B, BAD, Cluster, ROOT, said, status } from './cluster.js';

describe('the normal case of PBFT', () => {
  it.each([1, 2, 4, 6, 7])('orders a payload at %i replicas with 2n(n − 1) messages', (n) => {
    const c = new Cluster(n);
    c.propose(0, A, B);
    expect(c.orders).toEqual(Array(n).fill('12'));
    expect(c.sent).toHaveLength(4 * n * (n - 1));
  });

  it('commits nothing with 2f + 1 of six, which are no quorum', () => {
    const c = new Cluster(6);
    c.loses = ({ to }) => to > 2;
    c.propose(0, A);
    expect(c.orders.join('')).toBe('');
  });

  it.each([
    ['of a backup', 2, 1, A, 0],
    ['of another view', 0, 1, A, 4],
    ['above the high watermark', 0, 201, A, 0],
    ['at the low watermark', 0, 0, A, 0],
    ['that nobody may propose', 0, 1, BAD, 0],
  ])('neither keeps nor answers a pre-prepare %s', (_, from, index, payload, view) => {
    const c = new Cluster();
    c.prePrepare(from, 1, index, payload, view);
    expect([c.sent, c.logs[1]]).toEqual([[], []]);
  });

  it('does not prepare a payload that is not the one signed for', () => {
    const c = new Cluster();
    c.say(0, 1, { type: 'pre-prepare', vote: c.members[0]!.sign(said('prepare', 0, 1, A)), payload: B });
    expect(c.sent.map(({ message }) => message.type)).toEqual(['want']);
  });

  it('does not take a certificate of prepares for one of commits', () => {
    const c = new Cluster();
    c.say(0, 1, { type: 'certificate', certificate: c.certificate(said('prepare', 0, 1, NULL_REQUEST)) });
    expect([c.orders[1], c.refusals(1)]).toEqual(['', ['false-certificate']]);
  });

  it('gets over the loss of any one message, or of all from there on, without a view change', () => {
    for (let lost = 1; lost <= 24; lost++)
      for (const more of [false, true]) {
        const c = new Cluster();
        c.loses = () => c.sent.length === lost || (more && c.sent.length > lost);
        c.propose(0, A);
        c.heal();
        c.tick(24);
        expect([c.orders.join(), c.views.join()]).toEqual(['1,1,1,1', '0,0,0,0']);
      }
  });
});

describe('checkpoints of PBFT', () => {
  const made = (c: Cluster, index: number, ...replicas: number[]): void => {
    for (const i of replicas) c.step(i, { type: 'checkpoint', index, root: ROOT });
  };

  it('move the watermarks on a quorum of equal states, except at a replica whose state differs', () => {
    const c = new Cluster(4, { window: 2 });
    c.propose(0, A, A, B);
    made(c, 2, 0, 1);
    c.step(3, { type: 'checkpoint', index: 2, root: new Uint8Array(32) });
    expect(c.engines[0]!.status).toMatchObject({ committed: 2, stable: 0, accepts: false });
    made(c, 2, 2);
    expect(c.engines.map(({ status }) => status.stable)).toEqual([2, 2, 2, 0]);
    expect(c.outputsOf(3, 'suspected')).toMatchObject([{ replica: 3, reason: 'other-state' }]);
    expect(c.engines[0]!.status.accepts).toBe(true);
    expect(c.engines[0]!.compact()).toHaveLength(2);
  });

  it('are signed for every eighth entry under load, and for the remaining entries when ordering pauses', () => {
    const c = new Cluster();
    c.propose(0, ...Array(11).fill(A));
    for (let index = 1; index <= 10; index++) made(c, index, 0, 1, 2, 3);
    c.tick(2);
    expect(c.outputsOf(0, 'stable').map(({ checkpoint }) => checkpoint.index)).toEqual([1, 8, 9, 10]);
  });

  it.each([100, 0])(
    'let a replica catch up from payloads while these are kept (%i bytes), and otherwise from the state',
    (kept) => {
      const c = new Cluster(4, { kept });
      c.isolate(3);
      c.propose(0, A, A, B);
      made(c, 2, 0, 1, 2);
      c.heal();
      c.tick(8);
      for (const { checkpoint } of c.outputsOf(3, 'behind')) c.step(3, { type: 'restored', checkpoint });
      expect(c.orders[3]).toBe(kept ? '112' : '2');
    },
  );
});

describe('a replica of PBFT that restarts', () => {
  it('prepares no conflicting payload after restoring any prefix of its log, or the compacted log', () => {
    const c = new Cluster();
    c.propose(0, A);
    c.isolate(1);
    const log = c.logs[1]!;
    for (const kept of [...log.map((_, i) => log.slice(0, i + 1)), c.engines[1]!.compact()]) {
      c.restart(1, kept);
      c.prePrepare(0, 1, 1, B);
    }
    expect(
      c.sent.filter(({ message }) => 'vote' in message && !equalBytes(message.vote.digest, digestOf(A))),
    ).toEqual([]);
    expect(c.orders[1]).toBe('1');
  });

  it('has written a payload once, and refuses a log in which it is changed or missing', () => {
    const c = new Cluster();
    c.propose(0, new Uint8Array(10_000));
    const [first, ...rest] = c.logs[1]!;
    expect(joinBytes(c.logs[1]!).length).toBeLessThan(11_000);
    for (const log of [rest, [first!.with(5000, 1)], [BAD]])
      expect(() => c.restart(1, log)).toThrow(expect.objectContaining({ code: 'ENGINE_LOG_CORRUPT' }));
  });
});

describe('a peer of PBFT', () => {
  it('cannot grow a replica’s log with its own votes, or get unlimited answers', () => {
    const c = new Cluster();
    c.propose(0, new Uint8Array(MAX_PAYLOAD));
    c.isolate(1);
    const [stored, before, digest] = [
      c.logs[1]!.length,
      c.sent.length,
      digestOf(new Uint8Array(MAX_PAYLOAD)),
    ];
    for (let i = 2; i < 300; i++) {
      c.prePrepare(3, 1, i, B, i);
      c.say(3, 1, status(i));
      c.say(3, 1, { type: 'want', index: 1, digest });
    }
    expect(c.logs[1]).toHaveLength(stored);
    expect(c.sent.length - before).toBe(4 + 1);
    expect(new Set(c.refusals(1))).toEqual(
      new Set(['too-many-answers', 'too-many-repeats', 'above-watermark']),
    );
  });

  it('makes no replica throw or commit by changing any byte of any message', () => {
    const c = new Cluster();
    c.propose(0, A);
    c.timeOut(2, 3);
    const victim = new Cluster();
    victim.isolate(1);
    for (const message of new Map(c.sent.map((each) => [each.message.type, each.message])).values()) {
      const whole = encode(messageCodec, message);
      for (const at of whole.keys()) {
        victim.step(1, { type: 'timer', id: 'pbft/tick' });
        victim.step(1, { type: 'message', from: 0, bytes: whole.with(at, whole[at]! ^ 0x81) });
      }
    }
    expect(victim.engines[1]!.status).toMatchObject({ view: 0, committed: 0 });
  });
});

describe('proofs of PBFT', () => {
  it('show all replicas that a primary sent conflicting pre-prepares, and end its view', () => {
    const c = new Cluster();
    c.isolate(0);
    c.prePrepare(0, 1, 1, A);
    c.prePrepare(0, 2, 1, B);
    for (const i of [1, 2, 3])
      expect(c.outputsOf(i, 'proven').map(({ proof }) => verifyPbftProof(proof, c.members[3]!.keys))).toEqual(
        [{ replica: 0, fault: 'two-prepares' }],
      );
    expect(c.views).toEqual([0, 1, 1, 1]);
  });

  it('cannot be built from an honest replica’s votes or from forged ones', () => {
    const [one, other] = new Cluster().members as [PbftCommittee, PbftCommittee];
    const first = one.sign(said('prepare', 0, 1, A));
    const seconds = [
      first,
      one.sign(said('prepare', 1, 1, B)),
      one.sign(said('prepare', 0, 2, B)),
      one.sign(said('commit', 0, 1, B)),
      other.sign(said('prepare', 0, 1, B)),
      { ...first, digest: digestOf(B) },
    ];
    const left = proofOf(one.sign(said('view-change', 1, 0, A)), one.sign(said('view-change', 1, 0, B)));
    for (const proof of [
      BAD,
      left,
      ...seconds.flatMap((each) => [proofOf(first, each), proofOf(each, first)]),
    ])
      expect(verifyPbftProof(proof, one.keys)).toBeNull();
  });
});

describe('settings of PBFT', () => {
  it.each([
    ['window', { interval: 201 }],
    ['window', { replicas: 400 }],
  ])('are refused for their %s: %o', (option, options) => {
    const { keys: authenticator } = new Cluster().members[0]!;
    const all = {
      index: 0,
      replicas: 4,
      log: [],
      applied: 0,
      random: () => 0,
      accept: () => true,
      ...options,
    };
    expect(() => pbft({ authenticator }).create(all)).toThrow(
      expect.objectContaining({ detail: { code: 'ENGINE_OPTION', option } }),
    );
  });
});
