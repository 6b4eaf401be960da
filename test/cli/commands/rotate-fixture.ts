import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, vi } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { BANKS, PASSWORD, World } from '../../node/service/world.js';
import { concordat, ROOT } from '../built.js';

const guide = readFileSync(join(ROOT, 'docs/guides/rotate-keys.md'), 'utf8').replaceAll('bank-a.', '');
const [KEYGEN = '', START = '', APPROVE = '', SIGN = '', INSTALL = '', VERIFY = ''] =
  guide.match(/(?<=^concordat ).*/gm)!;
export const verify = (epoch: number) => VERIFY.replace('000001', `00000${epoch}`);

export { APPROVE, INSTALL, SIGN, START, VERIFY };

/** Runs four nodes during the calling suite. They have sealed one epoch, and bank a has asked to rotate its keys. */
export function useRotatingNodes() {
  const world = new World();
  let fingerprint = '';

  function run(bank: string, line: string) {
    const keystore = existsSync(world.at(`${bank}/new.keystore.json`))
      ? 'new.keystore.json'
      : 'keystore.json';
    return concordat(
      world.at(bank),
      ...line
        .replace('bank-a', bank)
        .replace('$KEYSTORE', keystore)
        .replace('$FINGERPRINT', fingerprint)
        .split(' '),
    );
  }

  async function must(bank: string, line: string) {
    const { code, stdout, stderr } = await run(bank, `${line} --json`);
    expect(code, stderr).toBe(0);
    return JSON.parse(stdout);
  }

  async function sealUnderSuccessor(banks: string, epoch: number): Promise<void> {
    const { consortiumId } = world.json(`c/successors/after-${epoch - 1}.manifest.json`);
    const monitors = [...banks].map((bank) => world.nodes.get(bank)!.service.monitor);
    await vi.waitUntil(
      () =>
        monitors.every(
          ({ status, notReadyReasons: unready }) =>
            toHex(status().manifest.consortiumId) === consortiumId && unready.length === 0,
        ),
      90_000,
    );
    world.request(banks);
    await world.sealed(banks, epoch);
  }

  async function startRotation(bank: string, line: string): Promise<void> {
    await must(bank, `${KEYGEN} --kdf-cost 10`);
    ({ fingerprint } = await must(bank, line));
  }

  async function finishFirstRotation(): Promise<void> {
    for (const bank of 'bcd') await must(bank, APPROVE);
    for (const line of [SIGN, INSTALL]) for (const bank of BANKS) await must(bank, line);
    await sealUnderSuccessor('abcd', 1);
  }

  beforeAll(async () => {
    vi.stubEnv('CONCORDAT_PASSWORD', PASSWORD);
    await world.configure();
    await world.start(BANKS, { log: 'new' });
    world.request(BANKS);
    await world.sealed(BANKS, 0);
    await startRotation('a', START);
  });
  afterAll(async () => {
    await world.halt();
    world.remove();
    vi.unstubAllEnvs();
  });

  return { world, run, must, startRotation, finishFirstRotation, sealUnderSuccessor };
}
