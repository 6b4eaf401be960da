import { genesisCommitment, Manifest, manifestDigest } from '../../../../src/consortium/manifest/manifest.js';
import { DEFAULT_PARAMETERS } from '../../../../src/consortium/manifest/parameters.js';
import { PROTOCOL_VERSION } from '../../../../src/consortium/manifest/protocol-version.js';
import { defaultSuite } from '../../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../../src/crypto/bls/load.js';
import { BankSecrets, publicKeys } from '../../../../src/crypto/keys/keys.js';
import { defineSchema } from '../../../../src/data/definition/schema-json.js';

export type TestBankName = 'a' | 'b' | 'c' | 'd' | 'e';

/** Five banks with throwaway keys, and two manifests. */
export interface TestBanks {
  /** The manifest of a, b, c and d. */
  readonly manifest: Manifest;
  /** The manifest of e, c, b and a: one bank has left, one has joined, and the indices are reordered. */
  readonly successor: Manifest;
  secrets(bank: TestBankName): BankSecrets;
}

let cached: Promise<TestBanks> | undefined;

/** Returns the test banks, which are created once in a process. */
export function testBanks(): Promise<TestBanks> {
  cached ??= createTestBanks();
  return cached;
}

async function createTestBanks(): Promise<TestBanks> {
  const suite = defaultSuite(await loadBls());
  const random = () => globalThis.crypto.getRandomValues(new Uint8Array(32));
  const schema = defineSchema({
    name: 'links',
    version: 1,
    absence: 'abstain',
    key: ['id'],
    fields: { id: { type: 'integer' }, note: { type: 'boolean' } },
  });
  const all = new Map(
    [...'abcde'].map((id) => {
      const bls = random().fill(0, 0, 1); // below the order of the group
      const secrets = new BankSecrets({
        bls,
        identity: random(),
        vrf: random(),
        x25519: random(),
        vault: random(),
      });
      const genesisShare = random();
      const entry = {
        id,
        ...publicKeys(suite.bls, secrets),
        genesisShare,
        genesisCommitment: genesisCommitment(id, genesisShare),
      };
      return [id, { secrets, entry }];
    }),
  );
  const secrets = (id: string) => all.get(id)!.secrets;
  const manifestOf = (name: string): Manifest => {
    const banks = [...name].map((id) => all.get(id)!.entry);
    const body = {
      protocol: PROTOCOL_VERSION,
      name,
      faults: 1,
      schema,
      parameters: DEFAULT_PARAMETERS,
      dryRun: true,
      banks,
    };
    const signatures = banks.map(({ id }) => secrets(id).sign(manifestDigest(body), suite.identity));
    return Manifest.assemble(body, signatures, suite);
  };
  return { manifest: manifestOf('abcd'), successor: manifestOf('ecba'), secrets };
}
