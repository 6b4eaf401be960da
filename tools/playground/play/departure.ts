// Finds out which banks really attacked. A bank that falsified its records did so before its first message.
// The epoch is run again with the other attackers disarmed, and what they send there is compared with what
// they really sent. Runs are deterministic, so the two are identical up to the attack's first effect. Later
// differences may be mere consequences, and are not reported.
import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { messageTypeOf } from '../../../src/protocol/wire/message-codec.js';
import { counted, duration } from '../../../src/report/text/numbers.js';
import { disarmed } from '../../../src/sim/hosts/disarmed.js';
import type { SimulatedConsortium } from '../../../src/sim/hosts/simulated-consortium.js';
import { type PreparedScenario, simulationOf } from './prepare.js';
import { bankName, bankNames, type Departure } from './recorded-trace.js';

/** A message as it leaves its sender. */
export interface Send {
  readonly at: number;
  readonly from: number;
  readonly to: number;
  readonly bytes: Uint8Array;
}

const isSameMessage = (a: Send, b: Send): boolean =>
  a.from === b.from && a.to === b.to && equalBytes(a.bytes, b.bytes);

/**
 * Returns the first departure of each Byzantine bank from the protocol, in the order of their times. A bank
 * has none if it kept its records, and sent the same bytes at the same times as an honest bank in its place.
 * @param committed the records with which each bank really took part
 * @param sends the messages that Byzantine banks really sent, in order
 */
export function firstDepartures(
  prepared: PreparedScenario,
  committed: readonly Dataset[],
  sends: readonly Send[],
): Departure[] {
  const byzantine = [...prepared.adversaries.keys()];
  const departures = byzantine.flatMap(
    (bank) => falsification(bank, prepared.data.datasets[bank]!, committed[bank]!) ?? [],
  );
  let suspects = byzantine.filter((suspect) => !departures.some(({ bank }) => bank === suspect));
  // The banks that have departed attack in the next run, which is therefore identical to the real one for longer.
  while (suspects.length > 0) {
    const earliest = earliestDepartures(prepared, suspects, sends);
    if (earliest.length === 0) break;
    departures.push(...earliest);
    suspects = suspects.filter((suspect) => !earliest.some(({ bank }) => bank === suspect));
  }
  return departures;
}

/** Returns the departure of a bank that took part with other records than its own, or else null. */
function falsification(bank: number, own: Dataset, committed: Dataset): Departure | null {
  const altered = own.entries.filter(({ keyDigest, digest }) => {
    const stated = committed.get(keyDigest);
    return stated && !equalBytes(stated.digest, digest);
  });
  const counts = {
    alters: altered.length,
    adds: committed.entries.filter(({ keyDigest }) => !own.get(keyDigest)).length,
    hides: own.entries.filter(({ keyDigest }) => !committed.get(keyDigest)).length,
  };
  const deeds = Object.entries(counts)
    .filter(([, count]) => count > 0)
    .map(([verb, count]) => `${verb} ${counted(count, 'record')}`);
  if (deeds.length === 0) return null;

  const list = new Intl.ListFormat('en-GB').format(deeds);
  return { bank, at: 0, text: `${bankName(bank)} ${list} before it sends anything.` };
}

/**
 * Runs the epoch with the suspects disarmed, and returns the departures at the first moment at which any of
 * them differs. Those cannot have caused each other, because every message takes time.
 */
function earliestDepartures(
  prepared: PreparedScenario,
  suspects: readonly number[],
  sends: readonly Send[],
): Departure[] {
  const comparisons = new Map(suspects.map((bank) => [bank, new SendComparison(bank, sends)]));
  const adversaries = new Map(prepared.adversaries);
  for (const bank of suspects) adversaries.set(bank, disarmed(adversaries.get(bank)!));

  let knownAt = Infinity;
  const simulation: SimulatedConsortium = simulationOf(
    { ...prepared, adversaries },
    {
      onSend: (from, to, bytes) => {
        const comparison = comparisons.get(from);
        if (comparison?.add({ at: simulation.now, from, to, bytes }) === false) {
          knownAt = Math.min(knownAt, comparison.differsAt);
        }
      },
    },
  );
  // The honest run is given up after the first difference, because a large one takes minutes.
  const finish = simulation.startEpoch(undefined, () => simulation.now > knownAt);
  if (knownAt === Infinity) finish();

  const at = Math.min(...[...comparisons.values()].map(({ differsAt }) => differsAt));
  if (at === Infinity) return [];
  return [...comparisons]
    .filter(([, { differsAt }]) => differsAt === at)
    .map(([bank, { real, honest }]) => ({ bank, at, text: describeDeparture(at, real, honest) }));
}

/** Compares the messages that a bank really sent with those that it sends in the honest run. */
class SendComparison {
  readonly real: readonly Send[];
  readonly honest: Send[] = [];
  #mismatchAt = Infinity;

  constructor(bank: number, sends: readonly Send[]) {
    this.real = sends.filter(({ from }) => from === bank);
  }

  /** Adds the next message of the honest run, and returns whether the real run had it in that place. */
  add(send: Send): boolean {
    const other = this.real[this.honest.length];
    this.honest.push(send);
    if (other?.at === send.at && isSameMessage(other, send)) return true;
    this.#mismatchAt = Math.min(this.#mismatchAt, send.at, other?.at ?? Infinity);
    return false;
  }

  /** The time of the first difference if the honest run ends now, or infinity if there is none. */
  get differsAt(): number {
    return Math.min(this.#mismatchAt, this.real[this.honest.length]?.at ?? Infinity);
  }
}

/** Returns the messages of `sends` that `others` lacks. A message that is repeated counts each time. */
function without(sends: readonly Send[], others: readonly Send[]): Send[] {
  const left = [...sends];
  for (const other of others) {
    const index = left.findIndex((send) => isSameMessage(send, other));
    if (index >= 0) left.splice(index, 1);
  }
  return left;
}

/** Says how the messages at one moment differ between the real run and the honest one. */
function describeDeparture(at: number, real: readonly Send[], honest: readonly Send[]): string {
  const sent = real.filter((send) => send.at === at);
  const owed = honest.filter((send) => send.at === at);
  const missing = without(owed, sent);
  const extra = without(sent, owed);
  const first = missing[0] ?? extra[0];
  if (!first) return `${bankName(sent[0]!.from)} sends its messages in another order.`;

  const type = messageTypeOf(first.bytes);
  const isAlike = ({ from, bytes }: Send): boolean => from === first.from && messageTypeOf(bytes) === type;
  const receivers = (some: readonly Send[]): string => bankNames(some.filter(isAlike).map(({ to }) => to));
  const who = bankName(first.from);
  const what = type === 'unknown' ? 'message of no known type' : `“${type}” message`;

  if (missing.length === 0) return `${who} sends an extra ${what} to ${receivers(extra)}.`;
  if (extra.some(isAlike)) return `${who} sends an altered ${what} to ${receivers(extra)}.`;
  const late = real.find((send) => send.at > at && isSameMessage(send, first));
  if (late) return `${who} delays its ${what} to ${bankName(first.to)} by ${duration(late.at - at)}.`;
  return `${who} does not send its ${what} to ${receivers(missing)} when it is due.`;
}
