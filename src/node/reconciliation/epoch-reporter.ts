/** Tells the operator what a node's `EpochMachine` does: in the log, on the page, and in the answer of `/ready`. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import type { Stall } from '../../protocol/barrier/effects.js';
import type { StartBarrier } from '../../protocol/barrier/start-barrier.js';
import { evidenceName } from '../../protocol/evidence/format.js';
import type { StartOutput } from '../../protocol/machine/effects.js';
import type { EpochMachine } from '../../protocol/machine/epoch-machine.js';
import type { Output } from '../../protocol/wire/effects.js';
import { now } from '../epochs/node.js';
import { bankError } from '../service/bank-error.js';
import { describeReadFailure } from '../service/data-source.js';
import type { ServiceCalls } from '../service/job.js';
import { errorFields } from '../service/logger.js';
import { describePendingChange } from '../service/pending-change.js';
import type { ConsortiumConfiguration } from '../service/reconfiguration.js';
import { describeWait } from './oprf-status.js';
import { runFields } from './result-writer.js';
import { DelayAccount, describeStall } from './stall-text.js';

/** The reasons why a bank could not sign for its operator's successor. */
const OBSTACLES = {
  'log-lost': 'this bank has lost its log, and cannot sign yet',
  'base-missing':
    'the new manifest keeps the sealed table, which this bank lacks; if no bank has it, run `concordat node recover`',
} as const;

/** Reports the outputs and the state of one machine. It decides nothing. */
export class EpochReporter {
  /** The last epoch in which a run has ended without agreement. */
  #retried = -1;
  /** The epoch and the code of the error with which the last read failed, or null if it succeeded. */
  #unreadable: { readonly epoch: number; readonly code: string } | null = null;
  readonly #delays = new DelayAccount((bank) => this.nameOf(bank));

  constructor(
    private readonly consortium: ConsortiumConfiguration,
    private readonly service: ServiceCalls,
    private readonly machine: EpochMachine,
    private readonly barrier: StartBarrier,
  ) {}

  /** The reason why this bank could not take part in an epoch now, or null. */
  get ownProblem(): string | null {
    const { bank, oprf } = this.machine.parts;
    const { epoch, base } = this.machine.state;
    const { isCatchingUp } = this.barrier;
    if (bank.abstainsNext) return 'it has lost its log, and follows without signing';
    if (base.name === 'fetching' && !isCatchingUp)
      return 'it is fetching the sealed table from the other banks';
    if (base.name === 'unavailable' && !isCatchingUp) return this.#describeLostBase(base.lacking);
    if (this.#unreadable?.epoch === epoch) return `its records cannot be read (${this.#unreadable.code})`;
    if (oprf?.wait) return describeWait(oprf.wait, this.service.config.bank);
    return isCatchingUp ? 'it is catching up' : null;
  }

  /** The state of all banks if a due epoch has not begun, the problem of one that begins again and again, or null. */
  get delay(): string | null {
    const { epoch } = this.machine.state;
    const stall = this.barrier.stall(now());
    if (stall) return this.#describe(stall);
    if (this.#retried !== epoch) return null;
    return `epoch ${epoch} was not agreed in time and is being retried; check that a quorum of banks can sign`;
  }

  /** Describes the consents to a successor, and the reason why this bank cannot go on with it. Null if there is neither. */
  describeChange(successor: Manifest | null): string | null {
    const { barrier, machine } = this;
    const { epoch } = machine.state;
    const { manifest, chain } = this.consortium;
    const own = successor && machine.obstacleTo(successor);
    let obstacle: string | null = own && OBSTACLES[own];
    if (successor && epoch === chain.epoch) obstacle = 'the manifest in force must first seal an epoch';
    else if (barrier.isStopped && !barrier.board.hasQuorumOfConsents())
      obstacle ??= `the banks have stopped before epoch ${epoch}, and cannot return to it: the operators of a quorum must consent to one successor, such as that of \`concordat rotate refresh\``;
    return describePendingChange(manifest, barrier.board.pending(), obstacle);
  }

  /** Reports the end of a read, with its error if it has failed. */
  onRead(epoch: number, end: { readonly skipped: number } | { readonly error: unknown }): void {
    const { log, report, records } = this.service;
    if ('skipped' in end) {
      this.#unreadable = null;
      if (end.skipped > 0) log.alert('warn', 'rows left out', { epoch, rows: end.skipped });
      return;
    }
    const { code } = errorFields(end.error);
    this.#unreadable = { epoch, code };
    const reason = describeReadFailure(end.error, records !== undefined);
    log.alert('error', 'records unreadable', { epoch, code, reason });
    report(end.error);
  }

  onOutput(event: Output): void {
    const { log, monitor } = this.service;
    monitor.output(event);
    switch (event.type) {
      case 'base-unavailable': {
        const { epoch, base } = this.machine.state;
        if (base.name !== 'unavailable') return;
        log.alert('error', 'sealed table unavailable', {
          epoch,
          reason: this.#describeLostBase(base.lacking),
        });
        return;
      }
      case 'base-fetched':
        log.write('info', 'sealed table fetched', { rows: event.base.rows, root: toHex(event.base.root) });
        return;
      case 'skipped': {
        const { since } = event;
        const next = event.chain.epoch;
        log.write('warn', 'epochs skipped', { since, next });
        monitor.notice(
          'warn',
          `the others have pruned epochs ${since} to ${next - 1}: this bank has no seals of them`,
        );
        return;
      }
      case 'view':
        log.write(event.view > 0 ? 'info' : 'debug', 'view', { epoch: event.epoch, view: event.view });
        return;
      case 'refused':
        log.throttled('info', 'message refused', { peer: this.nameOf(event.from), code: event.code });
        return;
      case 'evidence':
        log.write('error', 'evidence', {
          peer: this.nameOf(event.evidence.accused),
          kind: evidenceName(event.evidence),
        });
        return;
      case 'suspected':
      case 'too-different':
        log.throttled('warn', event.type, { epoch: event.epoch, peer: this.nameOf(event.bank) });
        return;
      case 'amnesia':
      case 'recovered':
        log.write('warn', event.type, { epoch: event.epoch });
    }
  }

  onStart(output: StartOutput): void {
    const { log, report } = this.service;
    switch (output.type) {
      case 'withdraw':
        this.#retried = output.epoch;
        log.alert('warn', 'records withdrawn', { epoch: output.epoch, ...runFields(output.run) });
        return;
      case 'stalled':
        log.alert('warn', 'epoch not begun', {
          epoch: output.epoch,
          waitedMs: Math.round(output.waitedMs),
          reason: this.#describe(output),
        });
        return;
      case 'missed': {
        const reason = this.#delays.close(output.banks);
        log.alert('warn', 'scheduled times missed', { missed: output.missedTimes, reason });
        return;
      }
      case 'read-cancelled': {
        const { epoch, isLate } = output;
        if (!isLate) return;
        const reason = `the banks moved on before this bank had read its records for epoch ${epoch}`;
        log.alert('warn', 'records late', { epoch, reason });
        report(bankError({ code: 'RECORDS_LATE', epoch }, reason));
        return;
      }
      case 'declined': {
        const event = output.task === 'start' ? 'epoch left to the others' : 'successor not taken';
        log.alert('error', event, { epoch: output.epoch, ...errorFields(output.error) });
      }
    }
  }

  /** Reports how far the banks are on their way into the epoch. */
  onProgress(): void {
    const { barrier } = this;
    const { monitor, log } = this.service;
    const { epoch, wish, stage } = barrier.status;
    this.#delays.observe(barrier.stalls, now());
    if (wish > 0) monitor.phase(epoch, barrier.hasRecords ? 'gathering' : 'asked');
    if (stage !== 'ready') return;
    const short = barrier.board.banksWith(epoch, (status) => status.stage === 'out-of-budget');
    log.throttled('info', 'waiting', {
      epoch,
      for: barrier.awaited().map((bank) => this.nameOf(bank)),
      ...(short.length > 0 && { outOfOprfBudget: short.map((bank) => this.nameOf(bank)) }),
    });
  }

  nameOf(bank: number): string {
    return this.consortium.manifest.banks[bank]?.id ?? 'unknown';
  }

  #describe(stall: Stall): string {
    return describeStall(stall, (bank) => this.nameOf(bank));
  }

  #describeLostBase(lacking: readonly number[]): string {
    const silent = this.consortium.manifest.banks
      .filter(({ id }, bank) => id !== this.service.config.bank && !lacking.includes(bank))
      .map(({ id }) => id);
    const remedy = 'stop the nodes, and run `concordat node recover` at every bank';
    return silent.length === 0
      ? `no bank has the sealed table: ${remedy}`
      : `no bank has supplied the sealed table: bring back ${silent.join(', ')} or, if no copy is left, ${remedy}`;
  }
}
