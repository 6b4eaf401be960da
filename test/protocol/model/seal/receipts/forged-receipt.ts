import { getOrInsert } from '../../../../../src/data/maps.js';
import { Dataset } from '../../../../../src/data/records/dataset.js';
import type { Result } from '../../../../../src/protocol/model/outcome/result.js';
import { resultRoot } from '../../../../../src/protocol/model/outcome/result-tree.js';
import { ReceiptIssuer } from '../../../../../src/protocol/model/seal/receipts/issuer.js';
import type { ReceiptDocument } from '../../../../../src/protocol/model/seal/receipts/receipt.js';
import { executorsOf, resultStatement, type Seal } from '../../../../../src/protocol/model/seal/seal.js';
import { type Fixture, Net } from '../../../fixtures/network.js';

const realSeals = new Map<Fixture, Seal>();

function sealEmptyTable(fixture: Fixture): Seal {
  const datasets = fixture.secrets.map(() => Dataset.fromRecords(fixture.manifest.schema, []));
  return new Net(fixture, { datasets }).start().run().output(0, 'sealed')[0]!.seal;
}

/** Returns a seal of any result, which the first `signers` executors sign under the real commit certificate of epoch 0. */
export function sealFor(fixture: Fixture, result: Result, signers = fixture.manifest.quorum): Seal {
  const real = getOrInsert(realSeals, fixture, () => sealEmptyTable(fixture));
  const seal = { ...real, root: resultRoot(result), base: result.base.summary };
  const statement = resultStatement(0, { ...seal, value: real.commit.value });
  const executors = executorsOf(real.header, signers).sort((a, b) => a - b);
  const signature = fixture.suite.bls.aggregate(executors.map((bank) => fixture.sign(bank, statement)));
  return { ...seal, executors, signature };
}

/** Returns a receipt for the key 0 of a result that the banks never computed, and that only `signers` executors sign. */
export function forgedReceipt(fixture: Fixture, { base, list }: Result, signers: number): ReceiptDocument {
  const seal = sealFor(fixture, { base, list }, signers);
  return new ReceiptIssuer({ manifest: fixture.manifest, seal, base, list }).receipt(['0']);
}
