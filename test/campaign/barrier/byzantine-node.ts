/** A Byzantine bank at the start barrier. It sees the state of all honest banks, and tells each what it likes. */

import { joinBytes } from '../../../src/crypto/encoding/bytes.js';
import {
  BARRIER_STAGES,
  type BarrierStatus,
  encodeBarrierStatus,
} from '../../../src/protocol/barrier/status.js';
import type { Random } from '../../../src/protocol/local/random.js';
import { NO_EFFECTS, type NodeEffects, type SimNode } from '../../../src/sim/network/world.js';
import { signatureOf, successorId } from './checker.js';
import { FORWARDED, type HonestNode, START } from './honest-node.js';
import type { Strategy } from './scenario.js';

const FAR = 2 ** 50;

export class ByzantineNode implements SimNode {
  /** The last value that the strategy `ladder` has named. */
  #rung = 0;

  constructor(
    private readonly bank: number,
    private readonly strategy: Strategy,
    private readonly honest: readonly HonestNode[],
    private readonly random: Random,
  ) {}

  start(): NodeEffects {
    return this.strategy === 'silent' ? NO_EFFECTS : { send: [], timers: [{ id: 'act', after: 1 }] };
  }

  /** Answers some statuses at once, in order to strike between two steps of the barrier. */
  message(from: number): NodeEffects {
    const target = this.honest[from];
    if (!target || this.strategy === 'silent' || this.random.chance(0.5)) return NO_EFFECTS;
    return { send: [this.#frameFor(target)], timers: [] };
  }

  timer(): NodeEffects {
    const send = this.honest.filter(() => this.random.chance(0.7)).map((target) => this.#frameFor(target));
    return { send, timers: [{ id: 'act', after: 500 + this.random.int(8000) }] };
  }

  #frameFor(target: HonestNode) {
    const { random } = this;
    const isGarbage = this.strategy === 'forge' && random.chance(0.2);
    const bytes = isGarbage
      ? Uint8Array.of(random.pick([0, 1, FORWARDED]), 0xff, random.int(256))
      : joinBytes([Uint8Array.of(target.disk.generation), encodeBarrierStatus(this.#statusFor(target), FAR)]);
    return { to: target.bank, bytes };
  }

  #statusFor({ barrier }: HonestNode): BarrierStatus {
    const { random } = this;
    const theirs = barrier.status;
    const { epoch } = theirs;
    const wishes = this.honest.map((each) => each.barrier.status.wish);
    const consentTo = (successor: Uint8Array, signature = signatureOf(this.bank, epoch, successor)) => ({
      successor,
      signature,
      done: random.chance(0.5),
    });
    const successor = theirs.consent?.successor ?? successorId(1);
    switch (this.strategy) {
      // Supports whatever the receiver is doing, so that different banks move ahead on different paths.
      case 'agree':
        return {
          ...theirs,
          wish: theirs.wish || START,
          stage: 'go',
          run: theirs.run || theirs.wish,
          consent: consentTo(successor),
        };
      // Names ever later runs between the lowest and the highest honest wish.
      case 'ladder':
        this.#rung = Math.min(Math.max(this.#rung, Math.min(...wishes)) + 1, Math.max(...wishes));
        return { ...theirs, wish: this.#rung, stage: 'waiting', run: 0, consent: null };
      // Claims to be on its way, or to need a later run.
      case 'stall':
        return { ...theirs, stage: random.pick(['waiting', 'evaluating', 'withdrawn']), consent: null };
      // Claims later epochs and runs, and that the schedule is served.
      case 'ahead':
        return {
          ...theirs,
          epoch: random.pick([epoch, epoch + 1, FAR]),
          wish: FAR,
          served: theirs.wish || FAR,
        };
      // Consents with signatures that are invalid, or valid for something else.
      case 'forge': {
        const others = [
          signatureOf(this.bank, epoch + 1, successor),
          signatureOf(this.bank, epoch, successorId(9)),
        ];
        return { ...theirs, consent: consentTo(successor, random.pick([random.bytes(64), ...others])) };
      }
      default: {
        const run = () =>
          Math.max(0, random.pick([0, FAR, ...wishes, ...wishes]) + random.pick([0, 0, 0, 1, -1]));
        return {
          epoch: Math.max(0, epoch + random.pick([0, 0, 0, 1, -1])),
          wish: run(),
          stage: random.pick(BARRIER_STAGES),
          run: run(),
          served: run(),
          consent: random.chance(0.5) ? null : consentTo(successorId(random.pick([1, 2]))),
        };
      }
    }
  }
}
