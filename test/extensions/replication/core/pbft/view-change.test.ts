import { describe, expect, it } from 'vitest';
import { encode } from '../../../../../src/crypto/encoding/encoding.js';
import {
  maxNewViewBytes,
  messageCodec,
  type PbftNewView,
  type SignedSummary,
  type ViewChangeSummary,
} from '../../../../../src/extensions/replication/core/pbft/messages.js';
import {
  highestCertificates,
  NULL_REQUEST,
  newViewStatement,
  summaryOf,
  viewChangeStatement,
} from '../../../../../src/extensions/replication/core/pbft/new-view.js';
import {
  digestOf,
  type PbftCommittee,
} from '../../../../../src/extensions/replication/core/pbft/statements.js';
import { A, B, Cluster, isKind, ROOT, said, status } from './cluster.js';

const reportOf = (member: PbftCommittee, view: number, summary: ViewChangeSummary): SignedSummary => ({
  ...summary,
  replica: member.self,
  signature: member.sign(viewChangeStatement(view, summary)).signature,
});
const signedBy = (member: PbftCommittee, body: PbftNewView) =>
  ({ type: 'new-view', ...body, signature: member.sign(newViewStatement(body)).signature }) as const;

describe('a view change of PBFT', () => {
  it('keeps a payload that one replica saw committed, fills the gap before it, and survives restarts from compacted logs', () => {
    const c = new Cluster();
    c.isolate(0);
    c.propose(0, A);
    c.loses = (sent) => sent.to === 1 || (isKind(sent, 'commit') && sent.to !== 0);
    c.propose(0, B);
    c.loses = () => true;
    for (const i of [2, 3]) c.restart(i, c.engines[i]!.compact());
    c.isolate(0);
    c.timeOut(2, 3);
    c.propose(1, A);
    c.heal();
    c.tick(12);
    expect([c.orders, c.views]).toEqual([Array(4).fill('021'), [1, 1, 1, 1]]);
  });

  it('chooses the later view’s payload if two are prepared', () => {
    const c = new Cluster();
    const [early, late] = [c.certificate(said('prepare', 0, 1, A)), c.certificate(said('prepare', 1, 1, B))];
    expect([highestCertificates([early, late], 0), highestCertificates([late, early], 0)]).toEqual([
      [late],
      [late],
    ]);
  });

  it('is not caused by f replicas, nor by a complaint that was taken back', () => {
    const c = new Cluster();
    c.timeOut(2);
    c.step(2, { type: 'waiting', operation: null });
    c.timeOut(3);
    expect(c.views).toEqual([0, 0, 0, 0]);
    c.isolate(1);
    c.propose(0, A);
    expect(c.orders).toEqual(['1', '', '1', '1']);
  });

  it('stops a replica that left the view alone from voting, even after a restart, but not from learning the order', () => {
    const c = new Cluster();
    c.say(2, 3, status(9));
    c.timeOut(3);
    c.restart(3, c.engines[3]!.compact());
    c.propose(0, A);
    expect([c.views, c.orders[3]]).toEqual([[0, 0, 0, 1], '1']);
    expect(c.sent.filter(({ from, message }) => from === 3 && 'vote' in message)).toEqual([]);
    expect(c.timers[3]!.has('pbft/phase')).toBe(false);
  });

  it('ignores a view-change report whose payload no replica supplies', () => {
    const c = new Cluster();
    c.isolate(0);
    const proofs = { checkpoint: null, prepared: [c.certificate(said('prepare', 0, 1, A))] };
    c.say(0, 1, {
      type: 'view-change',
      view: 1,
      proofs,
      signature: reportOf(c.members[0]!, 1, summaryOf(proofs)).signature,
    });
    c.timeOut(2, 3);
    c.propose(1, B);
    expect(c.orders).toEqual(['', '2', '2', '2']);
  });

  it('passes over a dead primary, and waits twice as long after f + 1 views', () => {
    const c = new Cluster();
    c.isolate(1);
    c.timeOut(2, 3);
    expect(c.timers[3]!.get('pbft/phase')).toBe(10_000);
    for (const i of [0, 3]) c.step(i, { type: 'timer', id: 'pbft/phase' });
    expect(c.engines[2]!.status).toMatchObject({ view: 2, role: 'leader' });
    expect(c.timers[3]!.get('pbft/request')).toBe(10_000);
  });

  it('lengthens the timeouts although each view reaches a checkpoint, and shortens them in a view that lasts', () => {
    const c = new Cluster();
    const reachCheckpoint = (primary: number, index: number): void => {
      c.propose(primary, A);
      for (const i of c.engines.keys()) c.step(i, { type: 'checkpoint', index, root: ROOT });
      expect(c.engines[3]!.status).toMatchObject({ view: primary, stable: index });
    };
    const requestTimeout = () => {
      for (const operation of [null, ROOT]) c.step(3, { type: 'waiting', operation });
      return c.timers[3]!.get('pbft/request');
    };
    c.tick(20);
    for (const view of [1, 2]) {
      c.timeOut(view, 3);
      reachCheckpoint(view, view);
    }
    expect(requestTimeout()).toBe(10_000);
    c.tick(20);
    reachCheckpoint(2, 3);
    expect(requestTimeout()).toBe(5000);
  });

  it('is triggered by the timeout of whichever phase stalls', () => {
    const c = new Cluster(4, { prePrepare: 30, prepare: 20, commit: 10 });
    c.isolate(1);
    const times = [
      () => c.prePrepare(0, 1, 2, A),
      () => c.prePrepare(0, 1, 1, A),
      () => c.prePrepare(2, 1, 1, A),
    ].map((act) => {
      act();
      c.step(1, { type: 'timer', id: 'pbft/phase' });
      return c.timers[1]!.get('pbft/phase');
    });
    expect(times).toEqual([30, 20, 10]);
    expect(c.outputsOf(1, 'suspected').map(({ reason }) => reason)).toEqual([
      'pre-prepare-timeout',
      'prepare-timeout',
      'commit-timeout',
    ]);
  });
});

describe('a new view of PBFT', () => {
  const keys = new Cluster();
  const primary = keys.members[2]!;
  const prepared = (view: number, index: number) => keys.certificate(said('prepare', view, index, A));
  const proofs = { checkpoint: keys.certificate(said('checkpoint', 0, 5, A)), prepared: [prepared(1, 7)] };
  const reportsFor = (view: number) =>
    keys.members.slice(0, 3).map((each) => reportOf(each, view, summaryOf(proofs)));
  const viewChanges = reportsFor(2);
  const sound = { view: 2, viewChanges, ...proofs };

  it('is accepted from any sender, and fixes the primary’s proposals up to the last certificate', () => {
    const c = new Cluster();
    c.isolate(3);
    c.say(0, 3, signedBy(primary, sound));
    for (const index of [4, 6, 7, 8]) c.prePrepare(2, 3, index, B, 2);
    const votes = c.sent.flatMap(({ to, message }) => (to === 0 && 'vote' in message ? [message.vote] : []));
    expect(votes).toMatchObject([said('prepare', 2, 6, NULL_REQUEST), said('prepare', 2, 8, B)]);
  });

  it.each<[string, Partial<PbftNewView>]>([
    ['no-quorum', { viewChanges: viewChanges.slice(1) }],
    ['no-quorum', { viewChanges: viewChanges.with(1, viewChanges[0]!) }],
    ['false-report', { viewChanges: reportsFor(3) }],
    ['false-report', { viewChanges: viewChanges.map((each) => ({ ...each, prepared: [] })), prepared: [] }],
    ['checkpoint-left-out', { checkpoint: null }],
    ['false-checkpoint', { checkpoint: { ...proofs.checkpoint, index: 7 }, prepared: [] }],
    ['false-checkpoint', { checkpoint: prepared(0, 7), prepared: [] }],
    ['prepared-left-out', { prepared: [] }],
    ['prepared-left-out', { prepared: [prepared(0, 7)] }],
    ['false-certificate', { prepared: [{ ...prepared(1, 7), digest: digestOf(B) }] }],
    ['out-of-order', { prepared: [prepared(1, 7), prepared(0, 7)] }],
    ['out-of-order', { prepared: [prepared(2, 7)] }],
    ['out-of-order', { prepared: [prepared(1, 7), prepared(1, 206)] }],
    ['not-signed', { view: 5, viewChanges: reportsFor(5) }],
  ])('is refused as %s (%#)', (flaw, change) => {
    const c = new Cluster();
    c.say(2, 3, signedBy(primary, { ...sound, ...change }));
    expect([c.refusals(3), c.logs[3]]).toEqual([[`new-view-${flaw}`], []]);
  });

  it('fits into a message at a hundred replicas that have all prepared a whole window', () => {
    const c = new Cluster(100);
    const far = 2 ** 52;
    const full = {
      checkpoint: c.certificate(said('checkpoint', 0, far, A)),
      prepared: Array.from({ length: 200 }, (_, i) =>
        c.certificate(said('prepare', far - 1, far + 1 + i, A)),
      ),
    };
    const all = c.members.slice(0, 67).map((each) => reportOf(each, far, summaryOf(full)));
    const message = signedBy(c.members[far % 100]!, { view: far, viewChanges: all, ...full });
    expect(encode(messageCodec, message).length).toBeLessThanOrEqual(maxNewViewBytes(67, 200));
    expect(maxNewViewBytes(67, 200)).toBe(1_118_643);
    c.say(1, 0, message);
    expect(c.engines[0]!.status).toMatchObject({ view: far, role: 'follower' });
  });
});
