import { messageTypeOf } from '../../../protocol/wire/message-codec.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../strategy/adversary.js';

/** The number of message types, plus one invalid type byte. */
const TYPE_BYTES =
  1 + [...Array(256).keys()].findIndex((tag) => messageTypeOf(Uint8Array.of(tag)) === 'unknown');
/** The limit on malformed messages, so that the simulation ends. */
const MAX_MALFORMED = 400;

/** Damages a message by truncating it, extending it or flipping one bit. */
function damaged(bytes: Uint8Array, { random }: AttackContext): Uint8Array {
  const damage = random.int(3);
  if (damage === 0) return bytes.slice(0, random.int(bytes.length));
  const copy = new Uint8Array(bytes.length + (damage === 1 ? 1 + random.int(9) : 0));
  copy.set(bytes);
  if (damage === 2) copy[random.int(copy.length)]! ^= 1 << random.int(8);
  return copy;
}

/** Returns random bytes after a type byte, cycling through all types. */
function noise({ memory, random }: AttackContext): Uint8Array {
  const turn = (memory.get('type') as number | undefined) ?? 0;
  memory.set('type', turn + 1);
  const bytes = random.bytes(1 + random.int(300));
  bytes[0] = turn % TYPE_BYTES;
  return bytes;
}

export const badEncoding = defineAdversary({
  name: 'bad-encoding',
  description: 'sends malformed messages of every type in addition to its own, and sometimes instead of them',
  attack: (outgoing, context) => {
    const { memory, random, manifest, index } = context;
    const spent = (memory.get('malformed') as number | undefined) ?? 0;
    const receiver = (index + 1 + random.int(manifest.size - 1)) % manifest.size;
    const bad: AdversarialSend[] = [
      { to: receiver, bytes: noise(context) },
      { to: receiver, bytes: noise(context) },
    ];
    const kept = outgoing.filter((send) => {
      if (random.chance(0.5)) bad.push({ ...send, bytes: damaged(send.bytes, context) });
      return !random.chance(0.1);
    });
    memory.set('malformed', spent + bad.length);
    return spent < MAX_MALFORMED ? [...kept, ...bad] : outgoing;
  },
});
