import type { EntryDelivery } from './delivery.js';
import type { RaftMessage } from './messages.js';
import type { RaftWal } from './wal.js';

/** What the leader of a term sends to who follows it. */
export type LeaderMessage = Extract<RaftMessage, { readonly type: 'append' | 'heartbeat' | 'snapshot' }>;

/**
 * Takes what the leader of this replica's term says.
 * @param from the leader
 * @returns the answer, null for none yet
 */
export function handleLeaderMessage(
  from: number,
  message: LeaderMessage,
  wal: RaftWal,
  delivery: EntryDelivery,
): RaftMessage | null {
  const { term, log } = wal;
  const appended = (index: number): RaftMessage => ({ type: 'appended', term, index });
  switch (message.type) {
    case 'heartbeat':
      delivery.commit(message.commit);
      return { type: 'heartbeat-answer', term };
    case 'snapshot':
      // To go on from before its own log it would have to drop entries that it has acknowledged: it waits for a later state.
      if (delivery.hasLostState && message.last.index < log.start.index) return null;
      if (delivery.hasLostState || (message.last.index > delivery.committed && !log.has(message.last))) {
        delivery.fetch({ last: message.last, root: message.root }, [from]);
        return null;
      }
      delivery.commit(message.last.index);
      return appended(delivery.committed);
    case 'append': {
      const { previous, entries, commit } = message;
      if (previous.index < delivery.committed) return appended(delivery.committed);
      if (!log.has(previous)) {
        const hint = log.lastOfTerm(previous.index, previous.term);
        return { type: 'rejected', term, index: previous.index, hint };
      }
      // What is the same stays: a late message must not cut off what a later one has brought.
      const conflict = entries.findIndex((entry, i) => log.term(previous.index + 1 + i) !== entry.term);
      if (conflict >= 0) wal.append(previous.index + conflict, entries.slice(conflict));
      const last = previous.index + entries.length;
      delivery.commit(Math.min(commit, last));
      return appended(last);
    }
  }
}
