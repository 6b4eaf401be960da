/** Brings a scenario's faults upon a cluster, and does what the operations guides tell an operator to do, and no more. */

import { basename } from 'node:path';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { isConcordatError } from '../../../src/errors/error.js';
import type { LogFields } from '../../../src/node/service/logger.js';
import type { Cluster, SimulatedNode } from '../../../src/testing/cluster.js';
import { type DiskDirectory, DiskFile, findEntry } from '../../../src/testing/disk.js';
import type { Fault, NodeScenario } from './scenario.js';

/** Returns the write-ahead log that was opened with this path, if it has an append that is not durable yet. */
function unsyncedLog(disk: DiskDirectory, path: string): DiskFile | null {
  // A new log is opened under a temporary name, and stays open when it is renamed.
  const renamed = path.replace(/\.next$/, '');
  const file = basename(renamed) === 'log' && findEntry(disk, renamed);
  return file instanceof DiskFile && file.content.length > file.durable.length ? file : null;
}

/** Makes a share of the last append durable, but at least one byte, and discards the rest. */
function tearAppend(file: DiskFile, share: number): void {
  const appended = file.content.length - file.durable.length;
  file.truncate(file.durable.length + Math.max(1, Math.floor(share * appended)));
  file.sync();
}

export class Operator {
  /** The types of the faults that have occurred. */
  readonly occurred = new Set<Fault['type']>();
  /** Called when a bank's disk has been replaced. */
  onDiskReplaced = (_bank: string): void => {};
  readonly #downUntil = new Map<SimulatedNode, number>();
  readonly #starting = new Set<SimulatedNode>();
  /** The faults that wait for a change to a disk, with the number of changes that are left until then. */
  readonly #armed = new Map<Fault, number>();
  /** The position in `generations` of the manifest under which each bank has last listened. */
  readonly #generations = new Map<string, number>();
  /** The banks that have logged that their feed is late. */
  readonly #lateFeeds = new Set<string>();
  /** The removed banks that have logged that they have left. */
  readonly #departed = new Set<string>();
  #healAt = 0;

  constructor(
    private readonly cluster: Cluster,
    private readonly scenario: NodeScenario,
    private readonly violate: (violation: string) => void,
  ) {}

  /** Schedules the faults from now on. */
  begin(): void {
    const { scheduler, nodes } = this.cluster;
    this.#healAt = scheduler.now + this.scenario.healMs;
    for (const node of nodes.values()) node.computer.onDiskChange = (path) => this.#onDiskChange(node, path);
    for (const fault of this.scenario.faults) {
      let backup: DiskDirectory | undefined;
      if (fault.type === 'restored-backup')
        scheduler.after(fault.backupMs, () => {
          backup = nodes.get(fault.bank)!.backUp();
        });
      scheduler.after(fault.atMs, () =>
        'change' in fault ? this.#armed.set(fault, fault.change) : this.#strike(fault, backup),
      );
    }
    scheduler.after(this.scenario.healMs, () => this.#armed.clear());
  }

  /** Starts each node that should run and does not. A joining bank starts once a member has the reconfiguration. */
  supervise(): void {
    const { scheduler, nodes, generations, firstEpochs } = this.cluster;
    const holds = (node: SimulatedNode, generation: number) =>
      generation === 0 || node.reconfigurations.includes(firstEpochs[generation]!);
    for (const node of nodes.values()) {
      if (node.isRunning || this.#starting.has(node) || scheduler.now < (this.#downUntil.get(node) ?? 0))
        continue;
      if (!node.handle) {
        const joinsIn = generations.findIndex(({ keyNames }) => keyNames.has(node.name));
        const member = [...nodes.values()].find((each) => joinsIn > 0 && holds(each, joinsIn));
        if (member) node.copyReconfigurations(member);
      }
      const inForce = generations.findLast((_, generation) => holds(node, generation))!;
      // A removed bank runs until it has left, because the log may need it to close.
      const isLeaving = this.scenario.replicates && node.handle && !this.#departed.has(node.name);
      if (inForce.keyNames.has(node.name) || isLeaving) void this.#start(node);
    }
  }

  /** Switches a bank's computer off for good. */
  abandon(bank: string): void {
    const node = this.cluster.nodes.get(bank)!;
    node.computer.crash('power');
    this.#downUntil.set(node, Number.POSITIVE_INFINITY);
  }

  /** Reads a bank's log. */
  onLog(bank: string, event: string, fields: LogFields): void {
    if (event === 'listening') {
      const ids = this.cluster.generations.map(({ manifest }) => toHex(manifest.consortiumId));
      this.#generations.set(bank, ids.indexOf(fields.consortiumId as string));
    }
    if (event === 'manifest changed' && !fields.member) this.#departed.add(bank);
    if (event === 'rejected by peers') this.#onRejected(bank);
    if (event === 'feed problem' && fields.code === 'FEED_LATE') this.#lateFeeds.add(bank);
    if (event === 'epoch sealed' && !(fields.inputs as string[]).includes(bank)) this.#onLeftOut(bank);
  }

  /**
   * Gives a bank the files that no honest peer can forward, because all have new keys. A bank that is only one change
   * behind gets that one from the peers that have kept theirs.
   */
  #onRejected(bank: string): void {
    const { scheduler, nodes, generations } = this.cluster;
    const own = this.#generations.get(bank)!;
    const ahead = [...this.#generations].filter(([, at]) => at > own);
    const canForward = ([peer, at]: [string, number]): boolean =>
      !nodes.get(peer)!.adversary &&
      this.#downUntil.get(nodes.get(peer)!) !== Number.POSITIVE_INFINITY &&
      generations[own]!.keyNames.has(peer) &&
      generations[own]!.keyNames.get(peer) === generations[at]!.keyNames.get(peer);
    // A replica that has the next file waits for its log to close, and so never asks for the file after it.
    const awaitsLog = this.scenario.replicates && nodes.get(bank)!.reconfigurations.length === own + 1;
    if (ahead.some(canForward) && !awaitsLog) return;
    const [source] = ahead.find(([, at]) => at > own + 1) ?? [];
    if (source) scheduler.after(0, () => nodes.get(bank)!.copyReconfigurations(nodes.get(source)!));
  }

  /** A feed reaches a scheduled time only when its bank's clock does, so a slow clock keeps the bank out until it is set. */
  #onLeftOut(bank: string): void {
    const { scheduler, nodes } = this.cluster;
    if (!this.#lateFeeds.has(bank) || scheduler.now <= this.#healAt) return;
    const offsets = [...nodes.values()].map(({ computer }) => computer.clockOffset);
    nodes.get(bank)!.computer.clockOffset = Math.max(...offsets);
  }

  async #start(node: SimulatedNode): Promise<void> {
    this.#starting.add(node);
    try {
      await node.start();
    } catch (error) {
      // A node need not start on a full disk.
      const isExcused = isConcordatError(error, 'BANK_CLOSED') || node.computer.isDiskFull;
      if (!isExcused) this.violate(`recovery: ${node.name} does not start: ${error}`);
    }
    this.#starting.delete(node);
  }

  #onDiskChange({ name, computer }: SimulatedNode, path: string): void {
    for (const [fault, left] of this.#armed) {
      if (fault.bank !== name) continue;
      if (fault.type === 'torn-append') {
        const log = unsyncedLog(computer.disk, path);
        if (!log) continue;
        if (left === 1) tearAppend(log, fault.share);
      }
      this.#armed.set(fault, left - 1);
      if (left === 1) this.#strike(fault);
    }
  }

  #strike(fault: Fault, backup?: DiskDirectory): void {
    const { scheduler, network, nodes } = this.cluster;
    const node = nodes.get(fault.bank)!;
    const { computer } = node;
    const endAt = Math.min(scheduler.now + fault.forMs, this.#healAt);
    const whileItLasts = (set: (isOn: boolean) => void): void => {
      set(true);
      scheduler.after(endAt - scheduler.now, () => set(false));
    };
    this.occurred.add(fault.type);
    switch (fault.type) {
      case 'full-disk':
        whileItLasts((isOn) => {
          computer.isDiskFull = isOn;
        });
        return;
      case 'cut':
        for (const other of fault.from) whileItLasts((isOn) => network.setCut(node.name, other, isOn));
        return;
      case 'clock-jump':
        whileItLasts((isOn) => {
          computer.clockOffset += isOn ? fault.byMs : -fault.byMs;
        });
        return;
      case 'shutdown':
        void node.handle?.close();
        break;
      case 'blackout':
        // A joining bank is spared while it is being set up.
        for (const each of nodes.values()) if (each.statedLog !== 'new') each.computer.crash('power');
        break;
      case 'lost-disk':
      case 'restored-backup':
        node.replaceDisk(backup);
        this.onDiskReplaced(node.name);
        break;
      default:
        computer.crash(fault.type === 'kill' ? 'kill' : 'power');
    }
    this.#downUntil.set(node, endAt);
  }
}
