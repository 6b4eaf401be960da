import { describe, expect, it } from 'vitest';
import { encode } from '../../../../../src/crypto/encoding/encoding.js';
import { messageCodec } from '../../../../../src/extensions/replication/core/raft/messages.js';
import { raft } from '../../../../../src/extensions/replication/core/raft/raft.js';
import type { RaftRecord } from '../../../../../src/extensions/replication/core/raft/wal.js';
import { RAFT } from '../../../../campaign/replication/engines.js';
import { drawScenarioFor, runReplication } from '../../../../campaign/replication/run.js';
import { codeOf } from '../../../../code-of.js';
import { encodeRecord, readRecords } from './cluster.js';

const root = new Uint8Array(32);
const entries = (previous: number, length: number): RaftRecord => ({
  type: 'entries',
  previous,
  entries: Array.from({ length }, () => ({ term: 1, payload: Uint8Array.of(1) })),
});

function follower(before: readonly Uint8Array[], applied: number) {
  const engine = raft().create({
    index: 1,
    replicas: 3,
    log: before,
    applied,
    random: () => 0,
    accept: () => true,
  });
  const log = [...before, ...engine.step({ type: 'start' }).persist];
  const offered = (index: number) => {
    const bytes = encode(messageCodec, { type: 'snapshot', term: 2, last: { index, term: 2 }, root });
    const { persist, output } = engine.step({ type: 'message', from: 0, bytes });
    log.push(...persist);
    return output.some(({ type }) => type === 'behind');
  };
  return { engine, log, offered };
}

describe('a follower whose store and log are not in step', () => {
  it.each([2, 8])(
    'goes on from a state that it got just before a crash, and drops its %i stale entries',
    (stale) => {
      const { engine, log, offered } = follower([encodeRecord(entries(0, stale))], 0);
      expect([offered(5), offered(7)]).toEqual([true, true]);
      for (const kept of [log, engine.compact()]) {
        expect(readRecords(follower(kept, 5).log).log.last).toEqual({ index: 5, term: 2 });
        expect(follower(kept, 0).engine.status).toMatchObject({ last: stale, stable: 0 });
        expect(codeOf(() => follower(kept, 9))).toBe('ENGINE_LOG_CORRUPT');
      }
    },
  );

  it('gets a state without a leader, if its own log is the only one that can win an election', () => {
    // The leader of two replicas appends an entry, and loses its state before the other one has that entry.
    expect(runReplication(drawScenarioFor(RAFT, 24073), RAFT).violations).toEqual([]);
  });

  it('takes no state for which it would have to drop what it has acknowledged', () => {
    const last = { index: 10, term: 2 };
    const { offered } = follower([encodeRecord({ type: 'checkpoint', last, root })], 0);
    expect([offered(5), offered(10)]).toEqual([false, true]);
  });
});
