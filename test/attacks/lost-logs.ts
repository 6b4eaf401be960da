// Attacks on a bank that has lost its log, among whole nodes. Bank d signs in an epoch, loses its disk, and must not sign
// there again, although its peers look as if that epoch had never begun. Bank c may be Byzantine.

import { withStateFile } from '../../src/host/storage/state-file.js';
import { type Channel, decodeFrame } from '../../src/host/transport/channels.js';
import { recordLossOfSuccessor } from '../../src/node/storage/lost-logs.js';
import { RunStore } from '../../src/node/storage/run-store.js';
import { decodeBarrierStatus } from '../../src/protocol/bank/barrier/status.js';
import { isEpochMessage, type Message } from '../../src/protocol/wire/messages.js';
import { createMessageReader } from '../../src/sim/network/message-reader.js';
import { Cluster, type ClusterOptions, type SimulatedNode } from '../../src/testing/cluster.js';
import { copyEntry, setEntry, syncEntry } from '../../src/testing/disk.js';
import { Random } from '../../src/virtual/random.js';
import { loadCryptography } from '../campaign/nodes/cryptography.js';
import { loseFiles } from '../campaign/nodes/files.js';
import { falseUntouched, restoreBackup } from '../campaign/nodes/restores.js';
import { SecondSignatureChecker } from '../campaign/nodes/second-signature.js';
import { SCHEMA, tableOf } from '../campaign/nodes/tables.js';
import { Driver, EPOCH, statusOf, successorId } from '../protocol/bank/barrier/driver.js';
import { attackTitled, ensure, once } from './attack.js';

const DELTA = 200;
const cryptography = once(loadCryptography);

/** A frame that a node has handed to its links. */
interface Frame {
  readonly from: string;
  readonly to: string;
  readonly channel: Channel | null;
  readonly bytes: Uint8Array;
  /** The message, on the channel `epochs`. */
  readonly message: Message | null;
  /** The sender's stage, on the channel `start-barrier`. */
  readonly stage: string | undefined;
}

const isInEpoch = ({ message }: Frame): boolean => message !== null && isEpochMessage(message);

/** Nodes whose frames a test can drop or replace. Each bank's name is one letter. */
export class LossWorld {
  readonly cluster: Cluster;
  readonly violations: string[] = [];
  readonly lines: { bank: string; event: string; fields: Record<string, unknown> }[] = [];
  readonly frames: Frame[] = [];
  isDropped = (_: Frame): boolean => false;
  replace = ({ bytes }: Frame): Uint8Array => bytes;
  readonly #checker = new SecondSignatureChecker((violation) => this.violations.push(violation));
  /** The banks that have signed since {@link forgetSigners}. */
  readonly #signers = new Set<string>();

  private constructor(options: Omit<ClusterOptions, 'onLog'>) {
    this.cluster = new Cluster({
      ...options,
      onLog: (bank, _, event, fields) => this.lines.push({ bank, event, fields }),
    });
    this.#checker.onSigned = (bank) => this.#signers.add(bank);
  }

  /** Runs a script on nodes that have just sealed epoch 0, and rejects if a bank signs twice. */
  static async run(
    script: (world: LossWorld) => Promise<void>,
    { banks = 'abcd', machine }: { banks?: string; machine?: object } = {},
  ): Promise<void> {
    const world = new LossWorld({
      ...(await cryptography())(),
      banks: [...banks],
      machine,
      random: new Random(1),
      startTime: Date.UTC(2030, 0, 1),
      terms: { schema: SCHEMA, parameters: { delta: DELTA, statistics: 'none' } },
      configOf: () => ({}),
      records: () => tableOf(0),
    });
    try {
      await world.start(banks);
      await world.seal(banks);
      world.forgetSigners();
      await script(world);
      ensure(world.violations.length === 0, world.violations[0]!);
    } finally {
      await world.cluster.close();
    }
  }

  node(bank: string): SimulatedNode {
    return this.cluster.nodes.get(bank)!;
  }

  /** Returns the fields of each line that a bank has logged for an event. */
  logged(bank: string, event: string): Record<string, unknown>[] {
    return this.lines
      .filter((line) => line.bank === bank && line.event === event)
      .map(({ fields }) => fields);
  }

  wait(deltas: number): Promise<void> {
    return this.cluster.scheduler.advance(deltas * DELTA);
  }

  /** Waits until each of these banks logs an event once more. */
  async awaitEvent(banks: string, event: string): Promise<void> {
    const before = this.lines.length;
    const hasLogged = (bank: string) =>
      this.lines.slice(before).some((line) => line.bank === bank && line.event === event);
    for (let waited = 0; ![...banks].every(hasLogged); waited++) {
      ensure(waited < 300, `termination: one of ${banks} does not log "${event}"`);
      await this.wait(1);
    }
  }

  async start(banks: string): Promise<void> {
    for (const bank of banks) this.#watch(this.node(bank));
    await Promise.all([...banks].map((bank) => this.node(bank).start()));
  }

  async request(banks: string): Promise<void> {
    await Promise.all([...banks].map((bank) => this.node(bank).handle!.requestEpoch()));
  }

  /** Lets these banks seal an epoch, and returns its inputs. */
  async seal(banks: string): Promise<string> {
    const sealing = this.awaitEvent(banks[0]!, 'results written');
    await this.request(banks);
    await sealing;
    await this.wait(5);
    return (this.logged(banks[0]!, 'epoch sealed').at(-1)!.inputs as string[]).join('');
  }

  /** Lets these banks put a successor in force. */
  async change(banks: string, change: Parameters<Cluster['prepareSuccessor']>[0] = {}): Promise<void> {
    const successor = this.cluster.prepareSuccessor(change, { name: `v${this.cluster.generations.length}` });
    for (const bank of banks) this.node(bank).consentTo(successor);
    await this.awaitEvent(banks, 'in service');
    await this.wait(5);
  }

  /** Lets these banks begin an epoch that gets no further, while the others hear nothing. */
  async halt(banks: string): Promise<void> {
    this.isDropped = (frame) => isInEpoch(frame) || !banks.includes(frame.from) || !banks.includes(frame.to);
    await this.request(banks);
    await this.wait(10);
  }

  forgetSigners(): void {
    this.#signers.clear();
  }

  /** Notes that a bank's log is gone. It must have signed, or the attack would show nothing. */
  noteLoss(bank: string): void {
    ensure(this.#signers.has(bank), `setup: ${bank} has not signed`);
    this.#checker.onLogLost(bank);
  }

  /**
   * Starts d again, while the banks hear only its requests and their answers. Then lets all begin the open epoch, which
   * gets no further than their first signatures.
   */
  async tempt(): Promise<void> {
    this.isDropped = (frame) => isInEpoch(frame) || (frame.stage !== undefined && frame.from !== 'd');
    await this.start('d');
    await this.wait(30);
    this.isDropped = isInEpoch;
    await this.start('abc');
    await this.request('abcd');
    await this.wait(30);
    ensure(this.violations.length === 0, this.violations[0]!);
    ensure(this.logged('d', 'recovered').length > 0, 'termination: d does not recover');
  }

  /** Takes the disk of d, and tempts it to sign again. */
  loseDiskAndTempt(): Promise<void> {
    this.noteLoss('d');
    this.node('d').replaceDisk();
    return this.tempt();
  }

  #watch(node: SimulatedNode): void {
    node.wrapLinks = (links, { manifest }) => {
      const send = links.send.bind(links);
      const read = createMessageReader(manifest.size);
      links.send = (to, bytes) => {
        const { channel, message: body } = decodeFrame(bytes);
        const message = channel === 'epochs' ? read(body) : null;
        const status = channel === 'start-barrier' ? decodeBarrierStatus(body) : null;
        if (message) this.#checker.onMessage(manifest, node.name, message);
        if (status) this.#checker.onStatus(manifest, node.name, status);
        const frame = {
          from: node.name,
          to: manifest.banks[to]!.id,
          channel,
          bytes,
          message,
          stage: status?.stage,
        };
        this.frames.push(frame);
        if (!this.isDropped(frame)) send(to, this.replace(frame));
      };
      return links;
    };
  }
}

/** Lets a say `go` without beginning, while c says it too. Only `isCutOff` keeps d from beginning. */
async function sayGoAtA(world: LossWorld, isCutOff = (_: Frame) => false): Promise<void> {
  world.node('c').adversary = falseUntouched;
  world.isDropped = (frame) => {
    const { from, to, stage } = frame;
    return (
      isInEpoch(frame) || from === 'b' || to === 'b' || (to === 'a' && stage === 'go') || isCutOff(frame)
    );
  };
  await world.request('acd');
  await world.wait(10);
  ensure(world.logged('a', 'epoch begun').length === 1, 'setup: a has begun');
}

/** Changes the manifest without d's signature unless `isSigner`, and lets d sign in the successor's first epoch. */
async function signUnderSuccessor(world: LossWorld, isSigner: boolean): Promise<void> {
  await world.change(isSigner ? 'abd' : 'abc');
  await world.wait(30);
  world.forgetSigners();
  await world.halt('abcd');
  world.noteLoss('d');
}

/** Takes the disk of d while c is down, so that d has the answers of a and b, and waits for a third. */
async function collectTwoAnswers(world: LossWorld): Promise<void> {
  world.node('c').computer.crash('kill');
  world.node('d').replaceDisk();
  await world.start('d');
  await world.wait(10);
}

/** Puts a snapshot of a node's folder back, without telling the node. */
export function putBack(node: SimulatedNode, snapshot: ReturnType<SimulatedNode['backUp']>): void {
  node.computer.crash('power');
  setEntry(node.computer.disk, node.path('.'), copyEntry(snapshot));
  syncEntry(node.computer.disk);
}

/** The attacks by title. */
export const LOST_LOG_ATTACKS: Readonly<Record<string, (world: LossWorld) => Promise<void>>> = {
  async 'only one honest peer has said go'(world) {
    world.node('c').adversary = falseUntouched;
    await world.halt('acd');
    await world.loseDiskAndTempt();
  },

  async 'the one witness is killed soon after a seal, and its state file is removed'(world) {
    await sayGoAtA(world);
    world.isDropped = () => true;
    loseFiles(world.node('a'), /^state\/node\.sqlite.*/);
    await world.start('a');
    await world.loseDiskAndTempt();
  },

  async 'the go of the one witness outlasts its disk'(world) {
    const isFromCToD = ({ from, to }: Frame) => from === 'c' && to === 'd';
    await sayGoAtA(world, isFromCToD);
    // Of all statuses, d keeps the last one of a, and gets only those of c.
    world.isDropped = (frame) => isInEpoch(frame) || frame.stage !== undefined;
    world.node('a').replaceDisk();
    await world.start('a');
    await world.wait(5);
    ensure(world.logged('a', 'recovered').length === 1, 'setup: a has not recovered');
    world.isDropped = (frame) => isInEpoch(frame) || (frame.stage !== undefined && !isFromCToD(frame));
    // A new link makes c repeat its `go`.
    world.cluster.network.setCut('c', 'd', true);
    await world.wait(1);
    world.cluster.network.heal();
    await world.wait(10);
    await world.loseDiskAndTempt();
  },

  async 'only d has seen a quorum of consents, which are then withdrawn'(world) {
    world.isDropped = ({ to }) => to !== 'd';
    const successor = world.cluster.prepareSuccessor({}, { name: 'next' });
    for (const bank of 'abd') world.node(bank).consentTo(successor);
    await world.wait(10);
    for (const bank of 'abd') loseFiles(world.node(bank), /^successors\/after-0\.manifest\.json/);
    await world.start('ab');
    await world.loseDiskAndTempt();
  },

  async 'the consents are those of an earlier epoch'() {
    const earlier = statusOf({ epoch: EPOCH - 1, pending: successorId(1) });
    const { barrier } = new Driver({ touchesEpochs: true })
      .consentTo(successorId(1))
      .hear([earlier, earlier, null]);
    ensure(
      !barrier.wantsStop,
      'untouched: the bank joins the consensus of an epoch that no peer has touched',
    );
  },

  async 'a restart repeats an earlier epoch'({ cluster }) {
    const node = cluster.nodes.get('a')!;
    node.computer.crash('kill');
    const touched = node.computer.operate(() =>
      withStateFile(node.path('state'), (state) => {
        const open = () => new RunStore(state, cluster.generations[0]!.manifest);
        for (const epoch of [2, 1]) open().touch(epoch);
        return open().touched;
      }),
    );
    ensure(touched === 2, `untouched: the last touched epoch falls to ${touched}`);
  },

  async 'the answers from an earlier loss arrive again'(world) {
    world.node('d').replaceDisk();
    const before = world.frames.length;
    await world.start('d');
    await world.wait(10);
    const idOf = ({ from, to, message }: Frame) =>
      to === 'd' && message?.type === 'history-response' ? `${from}/${message.epoch}` : null;
    const answers = new Map(world.frames.slice(before).map((frame) => [idOf(frame), frame.bytes]));
    await world.halt('abcd');

    // Each old answer takes the place of the first new one.
    world.replace = (frame) => {
      const id = idOf(frame);
      const old = id && answers.get(id);
      answers.delete(id);
      return old || frame.bytes;
    };
    await world.loseDiskAndTempt();
  },

  async 'a snapshot has the answers from an earlier loss'(world) {
    const node = world.node('d');
    await collectTwoAnswers(world);
    const snapshot = node.backUp();
    world.node('c').adversary = falseUntouched;
    await world.start('c');
    await world.awaitEvent('d', 'recovered');
    await world.halt('abcd');
    world.noteLoss('d');
    putBack(node, snapshot);
    node.statedLog = 'lost';
    await world.tempt();
  },

  async 'the answers outlast the recovery'(world) {
    const node = world.node('d');
    await collectTwoAnswers(world);
    await world.start('c');
    await world.awaitEvent('d', 'recovered');
    node.computer.crash('power');
    const { manifest } = world.cluster.generations[0]!;
    const { size } = node.computer.operate(() =>
      withStateFile(node.path('state'), (state) => new RunStore(state, manifest).loadUntouched()),
    );
    ensure(size === 0, `untouched: ${size} answers would count after a later loss`);
  },

  async 'a snapshot has a consent that was withdrawn'(world) {
    const node = world.node('d');
    const successor = world.cluster.prepareSuccessor({}, { name: 'next' });
    node.consentTo(successor);
    const snapshot = node.backUp();
    loseFiles(node, /^successors\/after-0\.manifest\.json/);
    putBack(node, snapshot);
    node.statedLog = 'lost';
    await world.start('d');
    await world.awaitEvent('d', 'recovered');
    for (const bank of 'ab') world.node(bank).consentTo(successor);
    await world.wait(60);
    ensure(node.reconfigurations.length === 0, 'consent: a withdrawn consent completes the quorum');
    const reason = `${world.logged('d', 'change of manifest pending').at(-1)?.reason}`;
    ensure(reason.includes('is suspended'), `advice: d reports ${reason}`);
    node.consentTo(successor);
    await world.awaitEvent('abd', 'in service');
  },

  async 'the backup is older than the manifest'(world) {
    const backup = world.node('d').backUp();
    await signUnderSuccessor(world, false);
    restoreBackup(world.node('d'), backup);
    await world.tempt();
  },

  async 'an undeclared snapshot lacks the signature on a reconfiguration'(world) {
    const node = world.node('d');
    const snapshot = node.backUp();
    await signUnderSuccessor(world, true);
    putBack(node, snapshot);
    await world.tempt();
  },

  async 'a snapshot is given two reconfigurations at once, and has signed only the second'(world) {
    const node = world.node('d');
    const snapshot = node.backUp();
    node.computer.crash('kill');
    await world.change('abc');
    await world.seal('abc');
    await world.start('d');
    await world.wait(30);
    await signUnderSuccessor(world, true);
    putBack(node, snapshot);
    node.copyReconfigurations(world.node('a'));
    await world.tempt();
  },

  async 'the backup has the consent to a change that a retired key lets the bank sign again'(world) {
    // Bank b is honest, and misses the change. Copies of the folders of a and c stand for the thief.
    world.node('b').computer.crash('kill');
    const successor = world.cluster.prepareSuccessor({ rotate: ['a'] });
    const copiesOfPeers = () =>
      [...'ac'].map((bank) => [world.node(bank), world.node(bank).backUp()] as const);
    const old = copiesOfPeers();
    for (const bank of 'acd') world.node(bank).consentTo(successor);
    const backup = world.node('d').backUp();
    await world.awaitEvent('acd', 'in service');
    await world.halt('acd');
    world.noteLoss('d');
    const present = copiesOfPeers();

    for (const [node, copy] of old) putBack(node, copy);
    const restored = world.node('d');
    putBack(restored, backup);
    // This lists the first log as lost. As in a further partition, it does not suspend the consent.
    restored.computer.operate(() => recordLossOfSuccessor(restored.path('state'), -1));
    world.isDropped = () => false;
    await world.start('abcd');
    await world.wait(10);
    ensure(world.logged('d', 'recovered').length === 1, 'setup: d has not recovered');
    world.isDropped = ({ message }) => message?.type === 'history-response';
    for (const bank of 'ac') world.node(bank).consentTo(successor);
    await world.awaitEvent('bd', 'manifest changed');
    await world.wait(5);

    // Only the signatures under the manifest in force count.
    ensure(world.violations.splice(0).length > 0, 'setup: d has not signed the change again');
    for (const [node, copy] of present) putBack(node, copy);
    await world.tempt();
  },

  async 'two banks are restored in turn, and repeat their consents'(world) {
    const successor = world.cluster.prepareSuccessor({ rotate: ['a'] });
    for (const bank of 'cd') {
      const node = world.node(bank);
      node.consentTo(successor);
      putBack(node, node.backUp());
      node.statedLog = 'lost';
      await world.start(bank);
      await world.awaitEvent(bank, 'recovered');
      for (let epoch = 0; epoch < 2; epoch++) await world.seal('abcd');
    }
    for (const bank of 'abcd') world.node(bank).consentTo(successor);
    await world.awaitEvent('abcd', 'manifest changed');
    await world.wait(10);
    await world.seal('abcd');
  },

  async 'a retired key asks for later changes'(world) {
    const backup = world.node('d').backUp();
    await world.change('abcd', { rotate: ['d'] });
    await world.seal('abcd');
    await world.change('abcd');
    const before = world.frames.length;
    putBack(world.node('d'), backup);
    await world.start('d');
    await world.wait(30);

    const sent = world.frames.slice(before).filter(({ channel }) => channel === 'succession');
    const { succession } = JSON.parse(world.node('a').read('successors/2.succession.json')!);
    const isLeaked = sent.some(({ bytes }) => Buffer.from(bytes).includes(succession));
    ensure(!isLeaked, 'confidentiality: a retired key is sent a later manifest');
    ensure(
      `${world.node('d').reconfigurations}` === '1',
      'termination: the key does not learn of its retirement',
    );
  },
};

/** Runs an attack, and rejects if it breaks a rule. */
export const attack = (title: string): Promise<void> => LossWorld.run(attackTitled(LOST_LOG_ATTACKS, title));
