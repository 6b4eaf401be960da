import { chmodSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { openKeystore } from '../../../src/cli/keystore.js';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { privacyNotice } from '../../../src/consortium/manifest/profile.js';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { eraseShare, readShare, shareFile, writeShare } from '../../../src/node/oprf/share-file.js';
import type { Settings } from '../../../src/node/service/consortium-rules.js';
import { readManifestFile } from '../../../src/node/service/reconfiguration.js';
import { alterShare, signDealing } from '../../formats/forgeries.js';
import { SetupSteps } from '../../node/setup/setup-steps.js';
import { textOf } from '../../package/documents.js';
import { expectMode, LACKS_MODES } from '../../platform.js';
import { concordat, refusal } from '../built.js';
import { Folder } from '../folder.js';
import { banks, password, schema } from './setup-fixture.js';

const suite = defaultSuite(await loadBls());
const guide = textOf('docs/guides/private-profile.md');
const VERIFY = guide.match(/(?<=^concordat )verify .*/gm)!;
const created = new Folder();
const folders = [created];
let folder = created;
let revealed: Folder;

function copyOf(source: Folder): Folder {
  folders.push(source.copy());
  return folders.at(-1)!;
}
const named = (ending: string, at = '.') =>
  readdirSync(folder.at(at)).filter((name) => name.endsWith(ending));

const run = (line: string) => concordat(folder.path, ...line.split(' '));
const steps = () => new SetupSteps(folder.path, password);
const propose = (settings: Settings = {}) => steps().propose(banks, { profile: 'private', ...settings });

/** Runs a command that must succeed, and returns its output on one line. */
async function must(line: string): Promise<string> {
  const { code, stdout, stderr } = await run(line);
  expect(code, `${line}: ${stderr}`).toBe(0);
  return stdout.replaceAll(/\s+/g, ' ');
}

const secretsOf = (bank: string) => openKeystore(folder.at(`${bank}.keystore.json`), { password }, suite.bls);
const manifestAt = () => readManifestFile(folder.at('manifest.json'), suite);

beforeAll(async () => {
  vi.stubEnv('CONCORDAT_PASSWORD', password);
  folder.write('schema.json', schema);
  for (const bank of banks) await must(`keygen --id ${bank} --profile private --kdf-cost 10`);
  propose();
  for (const bank of banks) await steps().reveal(bank);
  revealed = copyOf(folder);
  for (const bank of banks) await steps().sign(bank);
  folder.write('manifest.json', manifestDocument(steps().assemble()));
}, 240_000);
beforeEach(() => {
  folder = copyOf(created);
});
afterAll(() => {
  for (const each of folders) each.remove();
  vi.unstubAllEnvs();
});

describe('the setup of the private profile', () => {
  it('tells a bank how many guesses Byzantine banks can test before it signs', () =>
    expect(privacyNotice(propose()).join()).toContain('1 Byzantine bank can test 51,000 guesses in 30 days'));

  it('stores each bank’s share encrypted and for its owner only, and allows signing again', async () => {
    const [manifest, own, other] = [manifestAt(), await secretsOf('bank-a'), await secretsOf('bank-b')];
    const [shares, terms] = [folder.at('shares'), manifest.oprf!];
    const read = (secrets = own) => readShare(shares, manifest, 'bank-a', secrets);
    const file = shareFile(shares, terms, 'bank-a');
    await steps().sign('bank-a');
    expect(named('', 'shares')).toHaveLength(4);
    expect(readFileSync(file, 'utf8')).not.toContain(toHex(read()));
    expect(() => read(other)).toThrow('another keystore');
    if (!LACKS_MODES) {
      expectMode(shareFile(created.at('shares'), terms, 'bank-a'), 0o600);
      chmodSync(file, 0o644);
      expect(read).toThrow('others have access');
    }
    rmSync(file);
    writeShare(shares, terms, 'bank-a', readShare(shares, manifest, 'bank-b', other), own);
    expect(read).toThrow('not the share of bank-a');
  });

  it('deals no more once the bank has signed', () =>
    expect(steps().reveal('bank-a')).rejects.toThrow('signed already'));

  it('opens no statistics unless asked, and then warns', () => {
    expect(manifestAt().parameters.statistics).toBe('none');
    folder.write('schema.json', { ...schema, fields: { ...schema.fields, sum: { type: 'integer' } } });
    expect(privacyNotice(propose()).join()).toContain('Totals: no statistics are opened');
    const warning = 'A series of totals reveals a single changed balance exactly';
    expect(privacyNotice(propose({ statistics: 'on' })).join()).toContain(warning);
  });

  it('refuses hash partitions', () => {
    folder.write('schema.json', { ...schema, partition: { index: 0, count: 8, bounds: [] } });
    expect(propose).toThrow('the private profile cannot have hash partitions');
  });

  it('tells how many guesses Byzantine banks can test in all partitions, which have one key', () => {
    folder.write('schema.json', { ...schema, partition: { index: 0, count: 8, bounds: [...'1234567'] } });
    expect(privacyNotice(propose()).join()).toContain('1 Byzantine bank can test 408,000 guesses in 30 days');
  });

  it('gets no second dealing after the last bank has changed its offer', async () => {
    folder = copyOf(revealed);
    for (const name of ['bank-a.reveal', 'bank-d.pub']) rmSync(folder.at(`${name}.json`));
    await must('keygen --keystore bank-d.keystore.json');
    propose();
    await expect(steps().reveal('bank-a')).rejects.toThrow('has dealt for other');
  });

  it('stops with evidence at a signed invalid dealing, and without evidence at a damaged one', async () => {
    folder = copyOf(revealed);
    const [reveal, complaint] = ['bank-d.reveal.json', 'against-bank-d.complaint.json'];
    const altered = alterShare(folder.json(reveal).dealing!, 0);
    folder.alter(reveal, { dealing: altered });
    await expect(steps().sign('bank-a')).rejects.toThrow('no dealing that bank-d signed');
    expect(named('complaint.json')).toEqual([]);

    const { identity } = await secretsOf('bank-d');
    const dealing = signDealing(altered, folder.at('manifest.proposal.json'), { index: 3, identity }, suite);
    folder.alter(reveal, { dealing });
    await expect(steps().sign('bank-a')).rejects.toThrow(complaint);
    expect([...named('signature.json'), ...named('share.json', 'shares')]).toEqual([]);
    const verifyWith = (file: string) => VERIFY[0]!.replace(/(?<=--manifest )\S+/, file);
    for (const file of ['manifest.proposal.json', 'bank-d.pub.json']) {
      expect(await must(verifyWith(file))).toContain('bank-d dealt a share that does not fit');
    }
    expect(refusal(await run(verifyWith('bank-c.pub.json')), 1)).toContain('proves no fault');
    expect(refusal(await run(verifyWith('manifest.proposal.json').replace('--complaint ', '')), 2)).toContain(
      'not a seal',
    );
  });
});

describe('a successor', { timeout: 240_000 }, () => {
  it('in force erases old and abandoned shares, and keeps current and future ones', async () => {
    const [old, shares, secrets] = [manifestAt().oprf!, folder.at('shares'), await secretsOf('bank-a')];
    const signed = (before: typeof old, mark: number) => {
      const terms = { ...old, commitments: [Uint8Array.of(mark)] };
      writeShare(shares, terms, 'bank-a', new Uint8Array(32), secrets, before);
      return terms;
    };
    const next = signed(old, 1);
    const files = [old, signed(old, 2), next, signed(next, 3)].map((terms) =>
      shareFile(shares, terms, 'bank-a'),
    );
    eraseShare(shares, old, 'bank-a', old);
    expect(files.every(existsSync)).toBe(true);
    eraseShare(shares, old, 'bank-a', next);
    expect(files.map(existsSync)).toEqual([false, false, true, true]);
    expect(existsSync(shareFile(shares, old, 'bank-b'))).toBe(true);
  });
});
