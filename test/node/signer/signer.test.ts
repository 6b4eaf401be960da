import { once } from 'node:events';
import { chmodSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { describe, expect, it } from 'vitest';
import { joinBytes } from '../../../src/crypto/encoding/bytes.js';
import { encode, u32 } from '../../../src/crypto/encoding/encoding.js';
import { connectSigner } from '../../../src/node/signer/connect.js';
import { verifyLinkEndorsement } from '../../../src/node/signer/link-endorsement.js';
import { serveSigner } from '../../../src/node/signer/serve.js';
import { Random } from '../../../src/protocol/local/random.js';
import { statementDigest } from '../../../src/protocol/signing/statement.js';
import { consortium } from '../../protocol/fixtures/network.js';
import { ATTACKS, attack, fixture } from './attacks.js';
import { codeOf, endOf, inWorld } from './world.js';

describe('a signer withstands', () => {
  it.each(Object.keys(ATTACKS))('%s', (name) => attack(name));
});

describe('the socket of a signer', () => {
  it('drops who sends nonsense, serves one host, and gives the next one the result whole', () =>
    inWorld(fixture, async (world) => {
      await world.openAll();
      const [sealed] = await world.epoch();
      const path = world.folder.at('socket');
      const troubles: string[] = [];
      const stop = await serveSigner(world.signers[0]!, path, (error) => troubles.push(codeOf(error)));
      const random = new Random(1);
      const framed = (bytes: Uint8Array) => joinBytes([encode(u32, bytes.length), bytes]);
      const nonsense = [
        encode(u32, 2 ** 28 + 1),
        Buffer.from('GET / HTTP/1.1\r\n'),
        framed(new Uint8Array(0)),
      ];
      for (let i = 0; i < 30; i++) nonsense.push(framed(Uint8Array.of(i % 6, ...random.bytes(1 + i))));
      for (const bytes of nonsense) {
        const socket = connect(path).resume();
        socket.write(bytes);
        await once(socket, 'close');
      }
      expect(troubles).toEqual(nonsense.map(() => expect.stringMatching(/^(ENCODING_|SIGNER_TOO_LARGE)/)));
      await once(connect(path).resume().end(encode(u32, 100)), 'close');
      const remote = await connectSigner(path);
      expect(await endOf(connectSigner(path))).toBe('SIGNER_BUSY');
      expect(await endOf(serveSigner(world.signers[1]!, path))).toBe('SIGNER_UNREACHABLE');
      expect(await endOf(remote.call('sign', random.bytes(32)))).toBe('SIGNER_REFUSED');
      for (let i = 0; i < 30; i++)
        expect(await endOf(remote.call('epochs', Uint8Array.of(i % 5, ...random.bytes(1 + i))))).toMatch(
          /^ENCODING_/,
        );
      await world.host(0, remote);
      expect(await world.hosts[0]!.latest()).toEqual(sealed);
      expect(statSync(path).mode & 0o777).toBe(0o660);
      await stop();
      expect(await endOf(world.hosts[0]!.status())).toBe('SIGNER_UNREACHABLE');
    }));

  it('is not made where others reach it, nor over a file; and requests do not pile up', () =>
    inWorld(fixture, async (world) => {
      expect(await endOf(world.signer(0, { anchor: world.folder.at('0/anchor') }))).toBe('SIGNER_OPTION');
      expect(await endOf(world.signer(0, { secrets: fixture.secrets[1]! }))).toBe('NODE_KEYS_MISMATCH');
      const signer = await world.signer(0, { record: 'new' });
      expect(await endOf(serveSigner(signer, world.folder.write('file', 'kept')))).toBe('SIGNER_UNREACHABLE');
      expect(world.folder.text('file')).toBe('kept');
      chmodSync(world.folder.path, 0o755);
      expect(await endOf(serveSigner(signer, world.folder.at('socket')))).toBe('SIGNER_OPTION');
      const calls = Array.from({ length: 1024 }, () => endOf(signer.call('epochs', Uint8Array.of(0))));
      await signer.close();
      expect([await calls[0], await calls.at(-1)]).toEqual(['SIGNER_CLOSED', 'SIGNER_BUSY']);
    }));
});

describe('an endorsement of a link key', () => {
  it('holds for its bank, consortium, kind of link and time, and is no signature of the key', () =>
    inWorld(fixture, async (world) => {
      const { manifest, suite } = fixture;
      const key = statementDigest(manifest.consortiumId, {
        type: 'open',
        epoch: 0,
        slot: null,
        body: new Uint8Array(0),
      });
      const made = await (await world.signer(1, { record: 'new' })).endorse('tls', key);
      const said = verifyLinkEndorsement(manifest, 'tls', made)!;
      expect(said).toMatchObject({ bank: 1, key });
      expect(suite.identity.verify(manifest.banks[1]!.identity, key, made.subarray(-64))).toBe(false);
      expect(verifyLinkEndorsement(manifest, 'libp2p', made)).toBeNull();
      expect(verifyLinkEndorsement(manifest, 'tls', made, said.expires)).toBeNull();
      expect(
        verifyLinkEndorsement((await consortium(4, 1, { name: 'other' })).manifest, 'tls', made),
      ).toBeNull();
      for (const at of [0, 1, 5, 20, made.length - 65, made.length - 1])
        expect(verifyLinkEndorsement(manifest, 'tls', made.with(at, made[at]! ^ 1))).toBeNull();
    }));
});
