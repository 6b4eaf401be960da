import { ok, strictEqual } from 'node:assert';
import type { Socket } from 'node:net';
import type { Manifest } from '../../../protocol/config/manifest.js';
import type { LinkOptions } from '../contract.js';
import { type Cases, type Rig, upTo } from './rig.js';

/** Bank e posing as bank a: its copy of the manifest has the true id, and its own keys in the place of a's. */
function impostor({ cast: { manifest, successor, secrets } }: Rig): Partial<LinkOptions> {
  const banks = manifest.banks.with(0, { ...successor.banks[0]!, id: 'a' });
  const forged: Manifest = Object.create(manifest, { body: { value: { ...manifest.body, banks } } });
  return { manifest: forged, identity: secrets('e') };
}

/** Who gets in, and what the others can do. */
export const ADMISSION: Cases = {
  async "a caller with a stranger's key neither speaks nor hears"(rig) {
    const b = await rig.bank('b');
    b.say(0, 'secret');
    const stranger = await rig.bank('a', { ...impostor(rig), peers: { b: b.address } });
    stranger.say(1, 'forged');
    await rig.until('it is judged', () => b.refused('stranger') > 1 || b.got.length > 0);
    ok(b.got.length + stranger.got.length + b.peer('a').connects === 0, 'a stranger got in');
  },

  async 'a stranger or another bank at the address of a bank gets nothing of its'(rig) {
    const [stranger, d] = [await rig.bank('a', impostor(rig)), await rig.bank('d')];
    const b = await rig.bank('b', { peers: { a: stranger.address, c: d.address } });
    for (const to of [0, 2]) b.say(to, 'secret');
    await rig.refuses(b, 'stranger');
    await rig.refuses(b, 'wrong-bank');
    for (const end of [stranger, d]) await rig.hears(end, []);
  },

  async 'an endorsed key holds while it is renewed, and no longer'(rig) {
    const signer = rig.signer('a', 0, 1000);
    let [asked, willing] = [0, true];
    const endorse = (transport: string, key: Uint8Array) => {
      asked++;
      return willing ? signer.endorse(transport, key) : Promise.reject(new Error('the signer is away'));
    };
    const { a, b } = await rig.pair({}, { identity: { endorse } });
    await rig.until('it was renewed twice', () => asked > 2);
    a.say(1, 'renewed');
    await rig.hears(b, ['0:renewed']);
    willing = false;
    await rig.refuses(a, 'not-renewed');
    await rig.refuses(b, 'expired', b.refused('expired') + 1);
    a.say(1, 'later');
    await rig.refuses(a, 'rejected', a.refused('rejected') + 1);
    await rig.hears(b, ['0:renewed']);
    willing = true;
    await rig.hears(b, ['0:renewed', '0:later']);
  },

  async 'the network neither reads nor alters a message'(rig) {
    const { a, b, relay } = await rig.pair();
    const text = 'confidential.'.repeat(1000);
    let [read, altered] = [false, false];
    relay.tap = (chunk) => {
      read ||= Buffer.from(chunk).includes('confidential');
      if (altered || chunk.length < 1000) return;
      chunk[900]! ^= 1;
      altered = true;
    };
    a.say(1, text);
    await rig.until('all has arrived', () => b.got.length > 0);
    ok(!read, 'the network read it');
    ok(altered && b.heard[0] === `0:${text}`, 'not as it was sent');
  },

  async 'nonsense is named and harms no link'(rig) {
    const { a, b } = await rig.pair();
    const nonsense = [
      '',
      'GET / HTTP/1.1\r\n\r\n',
      'SSH-2.0-scan\r\n',
      Buffer.alloc(64),
      Buffer.alloc(70_000, 255),
    ];
    for (const bytes of nonsense) rig.socket(b).end(bytes);
    await rig.refuses(b, 'handshake', nonsense.length);
    a.say(1, 'unharmed');
    await rig.hears(b, ['0:unharmed']);
    strictEqual(b.peer('a').connects, 1);
  },

  async 'a handshake that comes byte by byte does not put off its deadline'(rig) {
    const opening: number[] = [];
    const relay = await rig.relay((await rig.bank('c')).address);
    relay.tap = (chunk) => opening.length > 0 || opening.push(...chunk);
    await rig.bank('a', { peers: { c: relay.address } });
    await rig.until('a true handshake is recorded', () => opening.length > 0);
    const b = await rig.bank('b', { limits: { handshakeMs: 200 } });
    const socket = rig.socket(b);
    const drip = setInterval(() => socket.write(Uint8Array.from(opening.splice(0, 1))), 100);
    rig.cleanups.push(() => clearInterval(drip));
    await rig.until('it is closed', () => socket.destroyed);
    ok(opening.length > 0, 'it was waited for');
    await rig.refuses(b, 'handshake-timeout');
  },

  async '1,000 idle connections are bounded, fill no log and shut no bank out'(rig) {
    const { a, b } = await rig.pair({ maxHandshakes: 50 });
    const sockets: Socket[] = [];
    for (const _ of upTo(20)) {
      sockets.push(...upTo(50).map(() => rig.socket(b)));
      // A caller is connected as soon as the system has queued it, which may be long before the transport sees it.
      await rig.until('each caller waits or was refused', () => {
        const { handshakes, refusals } = b.transport.status();
        ok(handshakes <= 50, 'callers are over their bound');
        return handshakes + refusals.crowded >= sockets.length;
      });
    }
    await rig.refuses(b, 'crowded', 950);
    await rig.until('they are closed', () => sockets.filter(({ destroyed }) => !destroyed).length <= 50);
    ok(b.events.length < 500, 'the log is flooded');
    a.say(1, 'unharmed');
    await rig.hears(b, ['0:unharmed']);
    (await rig.bank('c', { peers: { b: b.address } })).say(1, 'let in');
    await rig.hears(b, ['0:unharmed', '2:let in']);
    strictEqual(b.peer('a').connects, 1);
  },
};
