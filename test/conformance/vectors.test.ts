import { createPublicKey, verify } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import sodium from 'libsodium-wrappers-sumo';
import { describe, expect, it, onTestFinished } from 'vitest';
import { epochFolder } from '../../src/node/results/folders.js';
import type { ManifestDocument } from '../../src/protocol/index.js';
import { claimedEpoch } from '../../src/protocol/model/seal/reconfiguration-document.js';
import { isConcordatError } from '../../src/verify.js';
import { concordat } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { readVectors } from './vectors.js';
import { ours, verdictOf } from './verifiers.js';

const vectors = readVectors();
const invalid = vectors.filter(({ valid }) => !valid);

describe('the conformance vectors', () => {
  it('have distinct names and inputs', () => {
    expect(new Set(vectors.map(({ name }) => name)).size).toBe(vectors.length);
    expect(new Set(vectors.map(({ input }) => JSON.stringify(input))).size).toBe(vectors.length);
  });

  it.each([
    ['manifest/solo', true],
    ['manifest/cofactored', false],
  ])('show whether OpenSSL and libsodium accept the valid signature of %s: %s', async (name, isAccepted) => {
    const manifest = vectors.find((vector) => vector.name === name)!.input.manifest as ManifestDocument;
    const identity = Buffer.from(manifest.banks[0]!.identity, 'hex');
    const message = Buffer.from(manifest.consortiumId, 'hex');
    const signature = Buffer.from(manifest.canonical, 'hex').subarray(-64);
    const x = identity.toString('base64url');
    const key = createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x } });
    expect(verify(null, message, key, signature)).toBe(isAccepted);
    await sodium.ready;
    expect(sodium.crypto_sign_verify_detached(signature, message, identity)).toBe(isAccepted);
  });

  it('include at least 100 that are well signed but invalid', () => {
    expect(invalid.filter(({ wellSigned }) => wellSigned).length).toBeGreaterThanOrEqual(100);
  });
});

describe('the library', () => {
  it.each(vectors.filter(({ valid }) => valid))('accepts $name', async (vector) => {
    expect(await verdictOf(ours, vector)).toEqual({ valid: true, facts: vector.facts });
  });

  it.each(invalid)('refuses $name', async (vector) => {
    const verdict = await verdictOf(ours, vector);
    expect(verdict).toMatchObject({ valid: false, error: { code: vector.code } });
    expect(!verdict.valid && isConcordatError(verdict.error)).toBe(true);
  });
});

describe('concordat verify --history', () => {
  // A folder has one file for each epoch, so it cannot hold two links of one epoch, or seals out of order.
  const impossible = ['history/fork', 'history/link-before-its-manifest', 'history/seals-out-of-order'];
  const histories = vectors.filter(({ kind, name }) => kind === 'history' && !impossible.includes(name));

  it.each(histories)('gives the verdict of $name', async ({ input, valid, facts }) => {
    const folder = new Folder();
    onTestFinished(() => folder.remove());
    folder.write('manifest.json', input.manifest as object);
    mkdirSync(folder.at('links'));
    for (const link of input.links as { succession: string }[])
      folder.write(`links/${Number.parseInt(link.succession.slice(64, 80), 16)}.succession.json`, link);
    for (const seal of input.seals!) {
      const path = epochFolder('results', claimedEpoch(seal));
      mkdirSync(folder.at(path), { recursive: true });
      folder.write(`${path}/seal.json`, seal as object);
    }
    const line = 'verify results --history --manifest manifest.json --successors links --json';
    const { code, stdout, stderr } = await concordat(folder.path, ...line.split(' '));
    // Another version cannot be checked.
    const refusal = /it has \S+ version/.test(stderr) ? 2 : 1;
    expect(code, stderr).toBe(valid ? 0 : refusal);
    if (valid) expect({ recoveries: [], skippedEpochs: [], ...JSON.parse(stdout) }).toMatchObject(facts!);
  });
});
