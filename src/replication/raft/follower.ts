import type { EntryDelivery } from './delivery.js';
import type { RaftMessage } from './messages.js';
import type { RaftWal } from './wal.js';

/** A message from the leader of a term to its followers. */
export type LeaderMessage = Extract<RaftMessage, { readonly type: 'append' | 'heartbeat' | 'snapshot' }>;

/**
 * Handles a message from the current term's leader, as a follower.
 * @param from the leader
 * @returns the response, or null if there is none yet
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
      // Resuming from before its own log would drop entries that this replica has acknowledged, so it waits
      // for a later checkpoint.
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
      // Matching entries stay, so that a delayed message cannot truncate what a later one appended.
      const conflict = entries.findIndex((entry, i) => log.term(previous.index + 1 + i) !== entry.term);
      if (conflict >= 0) wal.append(previous.index + conflict, entries.slice(conflict));
      const last = previous.index + entries.length;
      delivery.commit(Math.min(commit, last));
      return appended(last);
    }
  }
}
