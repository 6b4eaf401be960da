// Finds out whether an attack happened. The epoch is run again with the attackers disarmed, and what they
// send there is compared with what they really sent. Runs are deterministic, so the two are identical up to
// the attack's first effect. Later differences may be mere consequences, and are not reported.
import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import { messageTypeOf } from '../../../src/protocol/wire/message-codec.js';
import { duration } from '../../../src/report/text/numbers.js';
import type { Adversary } from '../../../src/sim/adversaries/adversary.js';
import type { SimulatedConsortium } from '../../../src/sim/hosts/simulated-consortium.js';
import { type PreparedScenario, simulationOf } from './prepare.js';
import { type Attack, bankName, bankNames } from './recorded-trace.js';

/** A message as it leaves its sender. */
export interface Send {
  readonly at: number;
  readonly from: number;
  readonly to: number;
  readonly bytes: Uint8Array;
}

/**
 * Returns an adversary that follows the protocol. It keeps the hooks that change how the simulator hosts a
 * bank: with `attack`, drafts and seals are sent in full, and with `core`, there is no start barrier.
 */
const disarmed = ({ name, attack, trigger, core }: Adversary): Adversary => ({
  name,
  ...(attack && { attack: (outgoing) => outgoing }),
  ...(trigger && { trigger }),
  ...(core && { core: ({ bank }) => bank }),
});

const isSameMessage = (a: Send, b: Send): boolean =>
  a.from === b.from && a.to === b.to && equalBytes(a.bytes, b.bytes);

/**
 * Returns the first departure of some Byzantine banks from the protocol, or null if they sent the same bytes
 * at the same times as honest banks in their place. Other Byzantine banks attack in both runs.
 * @param sends the messages that Byzantine banks really sent, in order
 */
export function firstDeparture(
  prepared: PreparedScenario,
  banks: readonly number[],
  sends: readonly Send[],
): Attack['departure'] {
  const real = sends.filter(({ from }) => banks.includes(from));
  const honest: Send[] = [];
  let at = Infinity;

  const adversaries = new Map(prepared.adversaries);
  for (const bank of banks) adversaries.set(bank, disarmed(adversaries.get(bank)!));
  const simulation: SimulatedConsortium = simulationOf(
    { ...prepared, adversaries },
    {
      onSend: (from, to, bytes) => {
        if (!banks.includes(from)) return;
        const send = { at: simulation.now, from, to, bytes };
        const other = real[honest.length];
        honest.push(send);
        if (other?.at !== send.at || !isSameMessage(other, send)) at = Math.min(at, send.at, other?.at ?? at);
      },
    },
  );
  // The honest run is given up after the first difference, because a large one takes minutes.
  const finish = simulation.startEpoch(undefined, () => simulation.now > at);
  if (at === Infinity) finish();

  at = Math.min(at, real[honest.length]?.at ?? at);
  return at === Infinity ? null : { at, text: describeDeparture(at, real, honest) };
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
