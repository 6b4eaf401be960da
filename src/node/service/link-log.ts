/** Tells the operator of the events of links, in the log and on the page. */

import { LINK_REFUSALS, type LinkEvent } from '../../host/transport/types.js';
import { monotonicTime } from '../../system/time.js';
import type { Monitor } from '../operator/monitor.js';
import type { NodeLog } from './logger.js';

/** The most times in ten seconds that a link is logged as going up, and likewise as going down. */
const MAX_LOGGED_FLAPS = 8;
/** The shortest time between two lines about callers that do not speak the transport. */
const FOREIGN_CALLERS_MS = 3_600_000;

type Refusal = Extract<LinkEvent, { type: 'refused' }>;

/** Writes a log line for each event of a link, and keeps the notices about that link true. */
export class LinkLog {
  /** The callers that did not speak the transport since the last line about them, and the next line's time. */
  #foreignCallers = { count: 0, dueAt: 0 };

  constructor(
    private readonly log: NodeLog,
    private readonly monitor: Monitor,
  ) {}

  write(event: LinkEvent): void {
    const { log, monitor } = this;
    const peer = event.bank;
    switch (event.type) {
      case 'up':
        log.throttled('info', 'link up', { peer, address: event.address }, MAX_LOGGED_FLAPS);
        monitor.onLinkWorking(peer);
        break;
      case 'down':
        log.throttled('warn', 'link down', { peer, code: event.reason }, MAX_LOGGED_FLAPS);
        monitor.notice('info', `The link to ${peer} went down (${event.reason}).`, 'link missing', peer);
        break;
      case 'silent': {
        const reason = `${peer} does not answer, so its node or the path to it is down or overloaded`;
        log.throttled('warn', 'link silent', { peer, reason });
        monitor.notice('warn', `${reason}.`, 'link missing', peer);
        break;
      }
      case 'restored':
        log.throttled('info', 'link restored', { peer });
        monitor.onLinkWorking(peer);
        break;
      case 'refused':
        monitor.linkRefused(event.reason, event.count);
        this.#writeRefusal(event);
        break;
    }
  }

  /** The transport has already merged repeated refusals, so their lines are not throttled. */
  #writeRefusal(refusal: Refusal): void {
    const { log, monitor } = this;
    const { bank: peer, reason: code, address, count, cause, isPast } = refusal;
    const reason = cause === undefined ? LINK_REFUSALS[code] : `${LINK_REFUSALS[code]}: ${cause}`;
    const fields = { peer, address, count, code, reason };
    if (code === 'second-copy' || code === 'own-second-copy') {
      log.alert('error', 'second copy', { peer, address, code, reason });
    } else if (code === 'handshake' && peer === null) {
      this.#writeForeignCallers(refusal);
    } else if (isPast) {
      log.write('info', 'link refused', { ...fields, reason: `before the link came up: ${reason}` });
    } else {
      // Only a missing link to a member ends when that link comes up. Any other refusal is a mere event.
      const { manifest, linked } = monitor.status();
      const isMissing = peer !== null && manifest.indexOf(peer) >= 0 && !linked.includes(peer);
      const level = code === 'unreachable' ? 'info' : 'warn';
      monitor.notice(level, describeRefusal(refusal), isMissing ? 'link missing' : undefined, peer);
      log.write('warn', 'link refused', fields);
    }
  }

  /**
   * Logs callers that do not speak the transport. A proxy's health checks come every few seconds, and need no
   * action. If such a caller is a bank behind a proxy that terminates TLS, that bank's node warns.
   */
  #writeForeignCallers(refusal: Refusal): void {
    const now = monotonicTime();
    this.#foreignCallers.count += refusal.count;
    const { count, dueAt } = this.#foreignCallers;
    if (now < dueAt) return;

    this.#foreignCallers = { count: 0, dueAt: now + FOREIGN_CALLERS_MS };
    const { address, reason: code } = refusal;
    this.monitor.notice('info', describeRefusal(refusal));
    this.log.write('info', 'link refused', { peer: null, address, count, code, reason: LINK_REFUSALS[code] });
  }
}

/** Returns the sentence for the page. A refusal without an address concerns no connection. */
function describeRefusal({ bank, reason, address }: Refusal): string {
  const cause = `(${reason}): ${LINK_REFUSALS[reason]}.`;
  if (address !== null) return `No link with ${bank ?? 'an unknown caller'} ${cause}`;
  return bank === null ? `The links may expire ${cause}` : `A message for ${bank} was dropped ${cause}`;
}
