import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { describe, expect, it, onTestFinished } from 'vitest';
import { genesisChain } from '../../src/consortium/manifest/chain.js';
import { decode } from '../../src/crypto/encoding/encoding.js';
import { decodeFrame } from '../../src/host/transport/channels.js';
import { tlsTransport } from '../../src/host/transport/tls.js';
import type { TransportFactory } from '../../src/host/transport/types.js';
import { epochFolder } from '../../src/node/results/folders.js';
import { statementDetector } from '../../src/protocol/model/evidence/evidence.js';
import { messageCodec } from '../../src/protocol/wire/message-codec.js';
import type { Message } from '../../src/protocol/wire/messages.js';
import { Random } from '../../src/virtual/random.js';
import type { Fixture } from '../protocol/fixtures/network.js';
import { signedIn } from '../protocol/fixtures/signed.js';
import { BUNDLED_CLI } from '../runner/bundled-cli.js';
import { EmbeddedWorld } from './bank/embedded-world.js';
import { BANKS, MANIFEST, suite, until } from './service/world.js';

/** The number of epochs. `KILLED_EPOCHS=50` runs more. */
const EPOCHS = Number(process.env.KILLED_EPOCHS ?? 1);
const KILLS_PER_EPOCH = 3;
/** The rough number of messages that one bank sends in an epoch. */
const MESSAGES = 12;
/** The index of the bank that is killed, which leads the first epoch. */
const VICTIM = genesisChain(MANIFEST).schedule[0]!;
const NAME = BANKS[VICTIM]!;
const OTHERS = BANKS.filter((bank) => bank !== NAME);

/** Three banks in this process, and one in processes of `concordat node` that are killed. */
class KillingWorld extends EmbeddedWorld {
  /** The statements that the other banks have received from the victim. */
  readonly signed: { readonly epoch: number; readonly body: Buffer }[] = [];
  readonly detector = statementDetector(MANIFEST, suite);
  #onMessage = (): void => {};
  #child!: ChildProcess;

  async openOthers(): Promise<void> {
    await this.configure();
    this.alter(`${NAME}/node.json`, {
      data: { source: 'data.csv' },
      epochs: { gatherMs: 120_000, follow: OTHERS },
    });
    for (const bank of OTHERS) {
      const transport = this.#watchedTls(bank);
      this.alter(`${bank}/node.json`, { transport: 'custom' });
      await this.open([bank], { transport });
    }
  }

  /** Starts the victim's process, and waits until it is in service. */
  async spawn(...args: string[]): Promise<void> {
    const from = this.lines.length;
    const command = [BUNDLED_CLI, 'node', '--config', `${NAME}/node.json`, ...args];
    const child = spawn(process.execPath, command, { cwd: this.path, stdio: ['ignore', 'pipe', 'inherit'] });
    createInterface(child.stdout).on('line', (line) => this.lines.push(JSON.parse(line)));
    this.#child = child;
    await this.said([NAME], 'in service', from);
  }

  /**
   * Kills the victim when so many more of its messages have arrived, or after `patienceMs`. Both count only from
   * its first signature in the epoch, because an earlier kill would leave nothing to contradict.
   */
  async killAfter(epoch: number, messages: number, patienceMs: number): Promise<void> {
    const child = this.#child;
    expect([child.exitCode, child.signalCode], 'it ended by itself').toEqual([null, null]);
    const gone = once(child, 'close');
    const hasSigned = () => this.signed.some((statement) => statement.epoch === epoch);
    this.#onMessage = () => {
      if (hasSigned() && --messages < 0) child.kill('SIGKILL');
    };
    await until(hasSigned);
    const late = setTimeout(() => child.kill('SIGKILL'), patienceMs);
    await gone;
    clearTimeout(late);
  }

  /** Returns the number of statements that the victim has sent in an epoch, and that its log lacks. */
  countUnlogged(epoch: number): number {
    const log = readFileSync(this.at(`${NAME}/state/from-0/log`));
    return this.signed.filter((each) => each.epoch === epoch && !log.includes(each.body)).length;
  }

  async end(): Promise<void> {
    if (this.#child?.kill('SIGKILL')) await once(this.#child, 'close');
    await this.closeAll();
    this.remove();
  }

  #watchedTls(bank: string): TransportFactory {
    const { listen, peers } = JSON.parse(this.text(`${bank}/node.json`));
    const tls = tlsTransport({ listen, peers });
    return {
      ...tls,
      links: (membership) => {
        const links = tls.links(membership);
        const start = links.start.bind(links);
        links.start = (receive) =>
          start((from, bytes) => {
            this.#observe(from, bytes);
            receive(from, bytes);
          });
        return links;
      },
    };
  }

  #observe(from: number, bytes: Uint8Array): void {
    const frame = decodeFrame(bytes);
    if (frame.channel !== 'epochs') return;
    const message = decode(messageCodec(MANIFEST.size), frame.message) as Message;
    for (const testimony of signedIn(
      { manifest: MANIFEST, suite } as Fixture,
      from,
      message,
      () => undefined,
    )) {
      const { epoch, body } = testimony.statement;
      this.detector.observe(from, testimony, false);
      if (from === VICTIM) this.signed.push({ epoch, body: Buffer.from(body) });
    }
    if (from === VICTIM) this.#onMessage();
  }
}

describe('a process that is killed at any moment', () => {
  it(
    'and started again finishes the epoch, and signs nothing that contradicts what it sent',
    async () => {
      const random = new Random('killed');
      const world = new KillingWorld();
      onTestFinished(() => world.end());
      await world.openOthers();
      await world.spawn('--log', 'new');

      for (let epoch = 0; epoch < EPOCHS; epoch++) {
        for (const bank of OTHERS) await world.bank(bank).requestEpoch();
        for (let kill = 0; kill < KILLS_PER_EPOCH; kill++) {
          // The first process gets more time, so that it can reach the drawn message on a busy machine.
          await world.killAfter(epoch, random.int(MESSAGES), kill === 0 ? 3000 : 300);
          // A log forgets an epoch once its result is written.
          const isOver = existsSync(world.at(epochFolder(`${NAME}/results`, epoch)));
          if (!isOver) expect(world.countUnlogged(epoch), `epoch ${epoch}, kill ${kill}`).toBe(0);
          await world.spawn();
        }
        // This fails unless all banks have sealed the same root.
        expect(await world.sealed(BANKS, epoch)).toEqual(BANKS.map(() => 'complete'));
      }

      expect(world.signed.length).toBeGreaterThan(3 * EPOCHS);
      const failures = ['failed', 'out of service', 'amnesia', 'evidence', 'epoch left to the others'];
      const isFailure = ({ msg, code }: Record<string, unknown>) =>
        failures.includes(`${msg}`) || code === 'WAL_CONFLICT';
      expect(world.lines.filter(isFailure)).toEqual([]);
      expect(BANKS.filter((_, bank) => world.detector.isProven(bank))).toEqual([]);
    },
    90_000 + 30_000 * EPOCHS,
  );
});
