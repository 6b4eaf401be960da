import { beforeAll, describe, expect, it } from 'vitest';
import type { Statement } from '../../../../src/consortium/signing/statement.js';
import { decode, encode } from '../../../../src/crypto/encoding/encoding.js';
import { isConcordatError } from '../../../../src/errors/error.js';
import { commitmentStatement } from '../../../../src/protocol/model/commitment/commitment.js';
import { newViewStatement } from '../../../../src/protocol/model/draft/new-view.js';
import { checkEvidence } from '../../../../src/protocol/model/evidence/evidence.js';
import { type Evidence, evidenceCodec } from '../../../../src/protocol/model/evidence/format.js';
import { badProof } from '../../../../src/protocol/model/evidence/proof-evidence.js';
import { consortium, type Fixture, Net, others } from '../../fixtures/network.js';

let fixture: Fixture;
let foreign: Fixture;
beforeAll(async () => {
  fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
  foreign = await consortium(4, 1, { name: 'elsewhere', parameters: { statistics: 'none' } });
});

const reasonOf = (evidence: Evidence, by = fixture): string => {
  try {
    checkEvidence(by.manifest, evidence, by.suite);
    return 'holds';
  } catch (error) {
    if (!isConcordatError(error, 'EVIDENCE_INVALID')) throw error;
    return (error.detail as unknown as { reason: string }).reason;
  }
};
const signed = (bank: number, statement: Statement) =>
  badProof(bank, { statement, signature: fixture.sign(bank, statement) });
const bent = (proof: Uint8Array): Uint8Array => proof.map((byte, i) => (i === 60 ? byte ^ 1 : byte));

/** The statements of an epoch in which nobody lies. */
function honest() {
  const net = new Net(fixture).start();
  net.run();
  const leader = net.leader(0);
  const open = net.packets('new-view')[0]!.message;
  const { from, message } = net.packets('commitment')[0]!;
  return { leader, open, from, commitment: message.commitment };
}

describe('an invalid VRF proof', () => {
  it.each(['proof', 'saltProof'] as const)(
    'in the %s of a new-view message is verifiable evidence against the leader',
    (which) => {
      const byzantine = new Net(fixture).leader(0);
      const net = new Net(fixture, {
        byzantine: {
          [byzantine]: (packet) => {
            const { message } = packet;
            if (message.type !== 'new-view') return [packet];
            const open = { ...message, [which]: bent(message[which]) };
            return [
              { ...packet, message: { ...open, signature: fixture.sign(byzantine, newViewStatement(open)) } },
            ];
          },
        },
      }).start();
      net.run(100_000);
      for (const bank of others(fixture, byzantine)) {
        const found = net.output(bank, 'evidence').map(({ evidence }) => evidence);
        expect(found.map(({ kind, accused }) => [kind, accused])).toEqual([['bad-proof', byzantine]]);
        expect(reasonOf(found[0]!)).toBe('holds');
        expect(decode(evidenceCodec, encode(evidenceCodec, found[0]!))).toEqual(found[0]);
        expect(reasonOf(found[0]!, foreign)).toBe('signature');
        for (const other of others(fixture, byzantine))
          expect(reasonOf({ ...found[0]!, accused: other } as Evidence)).toBe('signature');
      }
    },
  );

  it('cannot be attributed to an honest bank, even by altering its statements', () => {
    const { leader, open, from, commitment } = honest();
    const opening = newViewStatement(open);
    const committed = commitmentStatement(commitment);
    expect(reasonOf(signed(leader, opening))).toBe('no-fault');
    expect(reasonOf(signed(from, committed))).toBe('no-fault');
    // What its signature does not cover proves nothing.
    const body = bent(opening.body);
    const { signature } = open;
    for (const statement of [
      { ...opening, body },
      { ...opening, epoch: 1 },
      { ...opening, slot: { view: 1, index: 0 } },
    ])
      expect(reasonOf(badProof(leader, { statement, signature }))).toBe('signature');
  });

  it('is evidence only in a well-formed new-view statement that the accused bank signed', () => {
    const { leader, open, from, commitment } = honest();
    const opening = newViewStatement(open);
    for (const statement of [
      { ...opening, slot: null },
      { ...opening, body: new Uint8Array(0) },
      { ...opening, body: opening.body.subarray(1) },
      { ...opening, type: 'sketch' } as const,
      { ...opening, type: 'proposal' } as const,
      { ...opening, type: 'commitment' } as const,
    ])
      expect(reasonOf(signed(leader, statement))).toBe('no-fault');
    const bad = { ...opening, body: bent(opening.body) };
    expect(reasonOf(signed(leader, bad))).toBe('holds');
    expect(reasonOf(signed(leader, { ...bad, type: 'commitment' }))).toBe('no-fault');
    expect(reasonOf(signed(from, commitmentStatement(commitment)))).toBe('no-fault');
    expect(reasonOf({ ...signed(leader, bad), accused: 99 })).toBe('unknown-bank');
  });
});
