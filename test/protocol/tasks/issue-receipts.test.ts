import { beforeAll, describe, expect, it } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { sealedTable } from '../../../src/protocol/finalize/sealed-outcome.js';
import { type RootSignature, signRoot } from '../../../src/protocol/seal/receipts/cose.js';
import { createReceiptIssuer } from '../../../src/protocol/tasks/issue-receipts.js';
import type { SealedOutput } from '../../../src/protocol/wire/effects.js';
import { verifyReceipt } from '../../../src/verify.js';
import { consortium, type Fixture, Net } from '../fixtures/network.js';

let fixture: Fixture;
let sealed: SealedOutput;
let signatures: RootSignature[];
beforeAll(async () => {
  fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
  sealed = new Net(fixture).start().run().output(0, 'sealed')[0] as SealedOutput;
  const { manifest, secrets, suite } = fixture;
  signatures = [0, 1, 3].map((bank) => signRoot(manifest, sealed.seal, bank, secrets[bank]!, suite));
});

describe('the receipts that a host of the core issues', () => {
  it('prove a row by its key fields, and an absence only on request', async () => {
    const { manifest } = fixture;
    const issue = await createReceiptIssuer(manifest, sealed, signatures);
    const verify = (receipt: object) => verifyReceipt(manifestDocument(manifest), receipt);
    const name = manifest.schema.key[0]!;
    const row = sealedTable(manifest, sealed).rows[2]!;
    expect(await verify(issue(row))).toMatchObject({
      key: { [name]: row[name] },
      claim: { state: 'present', row },
    });
    const absent = { [name]: '999999' };
    expect(() => issue(absent)).toThrow(expect.objectContaining({ code: 'RECEIPT_KEY_ABSENT' }));
    expect(await verify(issue(absent, { absence: true }))).toMatchObject({ claim: { state: 'absent' } });
    for (const key of [{}, ['1']])
      expect(() => issue(key)).toThrow(expect.objectContaining({ code: 'VALUE_INVALID' }));
  });

  it('need the signatures of a quorum of different banks', async () => {
    await expect(
      createReceiptIssuer(fixture.manifest, sealed, [signatures[0]!, signatures[1]!, signatures[1]!]),
    ).rejects.toMatchObject({
      code: 'RECEIPT_NOT_SIGNED',
    });
  });
});
