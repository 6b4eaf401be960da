import { ok, strictEqual } from 'node:assert';
import type { Manifest } from '../../../../src/consortium/manifest/manifest.js';
import { type BankOptions, type ConformanceCases, type Harness, upTo } from './harness.js';
import type { RawSocket } from './network.js';

/**
 * Returns options for bank e posing as bank a: its copy of the manifest has the real id, but e's keys in
 * place of a's.
 */
function impostor({ banks: { manifest, successor, secrets } }: Harness): BankOptions {
  const banks = manifest.banks.with(0, { ...successor.banks[0]!, id: 'a' });
  const forged: Manifest = Object.create(manifest, { body: { value: { ...manifest.body, banks } } });
  return { manifest: forged, identity: secrets('e') };
}

/** The cases about authentication and resistance to outsiders. */
export const ADMISSION: ConformanceCases = {
  async "a caller with a stranger's key neither sends nor receives"(harness) {
    const b = await harness.bank('b');
    b.send(0, 'secret');
    const stranger = await harness.bank('a', { ...impostor(harness), peers: { b: b.address } });
    stranger.send(1, 'forged');
    await harness.until('it is judged', () => b.refused('stranger') > 1 || b.received.length > 0);
    ok(b.received.length + stranger.received.length + b.peer('a').connects === 0, 'a stranger got in');
  },

  async 'a stranger or another bank at the address of a bank gets nothing of its'(harness) {
    const stranger = await harness.bank('a', impostor(harness));
    const d = await harness.bank('d');
    const b = await harness.bank('b', { peers: { a: stranger.address, c: d.address } });
    for (const to of [0, 2]) b.send(to, 'secret');
    await harness.expectRefusals(b, 'stranger');
    await harness.expectRefusals(b, 'wrong-bank');
    for (const end of [stranger, d]) await harness.expectTexts(end, []);
  },

  async 'an endorsed key holds while it is renewed, and no longer'(harness) {
    let asked = 0;
    let willing = true;
    const identity = harness.tokenSecrets('a', () => {
      asked++;
      if (!willing) throw new Error('the token is away');
    });
    const { a, b } = await harness.pair({ endorsementMs: 1000 }, { identity });
    await harness.until('it was renewed twice', () => asked > 2);
    a.send(1, 'renewed');
    await harness.expectTexts(b, ['0:renewed']);
    willing = false;
    await harness.expectRefusals(a, 'not-renewed');
    await harness.expectRefusals(b, 'expired', b.refused('expired') + 1);
    a.send(1, 'later');
    await harness.expectRefusals(a, 'rejected', a.refused('rejected') + 1);
    await harness.expectTexts(b, ['0:renewed']);
    willing = true;
    await harness.expectTexts(b, ['0:renewed', '0:later']);
  },

  async 'the network neither reads nor alters a message'(harness) {
    const { a, b, relay } = await harness.pair();
    const text = 'confidential.'.repeat(1000);
    let read = false;
    let altered = false;
    relay.tap = (chunk) => {
      read ||= Buffer.from(chunk).includes('confidential');
      if (altered || chunk.length < 100) return;
      chunk[90]! ^= 1;
      altered = true;
    };
    a.send(1, text);
    await harness.until('all has arrived', () => b.received.length > 0);
    ok(!read, 'the network read it');
    ok(altered && b.texts[0] === `0:${text}`, 'not as it was sent');
    await harness.expectRefusals(b, 'corrupted');
  },

  async 'nonsense is named and harms no link'(harness) {
    const { a, b } = await harness.pair();
    const nonsense = [
      '',
      'GET / HTTP/1.1\r\n\r\n',
      'SSH-2.0-scan\r\n',
      Buffer.alloc(64),
      Buffer.alloc(70_000, 255),
    ];
    for (const bytes of nonsense) harness.socket(b).end(Buffer.from(bytes));
    await harness.expectRefusals(b, 'handshake', nonsense.length);
    a.send(1, 'unharmed');
    await harness.expectTexts(b, ['0:unharmed']);
    strictEqual(b.peer('a').connects, 1);
  },

  async 'a handshake that comes byte by byte does not put off its deadline'(harness) {
    const recorded: number[] = [];
    const relay = await harness.relay((await harness.bank('c')).address);
    relay.tap = (chunk) => recorded.push(...chunk);
    await harness.bank('a', { peers: { c: relay.address } });
    // A chunk can be a single byte. A hundred bytes take ten seconds here, and are less than the first message.
    await harness.until('a true handshake is recorded', () => recorded.length >= 100);
    const opening = recorded.slice(0, 100);
    const b = await harness.bank('b', { limits: { handshakeMs: 200 } });
    const socket = harness.socket(b);
    const drip = setInterval(() => socket.write(Uint8Array.from(opening.splice(0, 1))), 100);
    harness.cleanups.push(() => clearInterval(drip));
    await harness.until('it is closed', () => socket.destroyed);
    ok(opening.length > 0, 'it was waited for');
    await harness.expectRefusals(b, 'handshake-timeout');
  },

  async '1,000 idle connections are bounded, fill no log and shut no bank out'(harness) {
    const { a, b } = await harness.pair({ maxHandshakes: 50 });
    const sockets: RawSocket[] = [];
    for (const _ of upTo(20)) {
      sockets.push(...upTo(50).map(() => harness.socket(b)));
      // A client is connected as soon as the system has queued it, which may be long before the transport
      // sees it.
      await harness.until('each caller waits or was refused', () => {
        const { handshakes, refusals } = b.transport.status();
        ok(handshakes <= 50, 'callers are over their bound');
        return handshakes + refusals.crowded >= sockets.length;
      });
    }
    await harness.expectRefusals(b, 'crowded', 950);
    await harness.until('they are closed', () => sockets.filter(({ destroyed }) => !destroyed).length <= 50);
    ok(b.events.length < 500, 'the log is flooded');
    a.send(1, 'unharmed');
    await harness.expectTexts(b, ['0:unharmed']);
    (await harness.bank('c', { peers: { b: b.address } })).send(1, 'let in');
    await harness.expectTexts(b, ['0:unharmed', '2:let in']);
    strictEqual(b.peer('a').connects, 1);
  },
};
