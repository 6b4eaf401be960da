import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../cli/built.js';
import { reservePort } from '../ports.js';

const PROGRAM = process.env.MOSQUITTO_BIN || '/usr/sbin/mosquitto';

/** Whether the tests that need Mosquitto must run. Under `CONCORDAT_TEST_STRICT`, they fail without it. */
export const MUST_TEST_MOSQUITTO = Boolean(process.env.CONCORDAT_TEST_STRICT) || existsSync(PROGRAM);

/** A broker on loopback, with the access rules of the example. It believes each client's user name. */
export class Mosquitto {
  readonly #folder = mkdtempSync(join(tmpdir(), 'concordat-mosquitto-'));
  readonly #config = join(this.#folder, 'mosquitto.conf');
  #process: ChildProcess | null = null;

  private constructor(readonly port: number) {}

  /** Configures a broker, without starting it. */
  static async create(settings: readonly string[] = []): Promise<Mosquitto> {
    const broker = new Mosquitto(await reservePort());
    const lines = [
      `listener ${broker.port} 127.0.0.1`,
      `user ${userInfo().username}`,
      'allow_anonymous true',
      'set_tcp_nodelay true',
      `acl_file ${join(ROOT, 'examples/broker/mosquitto.acl')}`,
      ...settings,
    ];
    writeFileSync(broker.#config, `${lines.join('\n')}\n`);
    return broker;
  }

  get url(): string {
    return `mqtt://127.0.0.1:${this.port}`;
  }

  start(): Promise<void> {
    const child = spawn(PROGRAM, ['-c', this.#config], { stdio: ['ignore', 'ignore', 'pipe'] });
    this.#process = child;
    let log = '';
    return new Promise((resolve, reject) => {
      child.stderr.on('data', (text) => {
        log += text;
        if (/ running$/m.test(log)) resolve();
      });
      child.once('error', reject).once('exit', () => reject(new Error(`Mosquitto has ended: ${log}`)));
    });
  }

  /** Kills the broker, which loses all that it holds. */
  async kill(): Promise<void> {
    const child = this.#process;
    this.#process = null;
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  }

  async remove(): Promise<void> {
    await this.kill();
    rmSync(this.#folder, { recursive: true });
  }
}
