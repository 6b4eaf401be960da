/**
 * Tells the operator what a node's `EpochMachine` does: in the log, on the page, and in the answer of
 * `/ready`.
 */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { toHex } from '../../../crypto/encoding/bytes.js';
import { diskError } from '../../../host/storage/sqlite.js';
import type { Stall } from '../../../protocol/bank/barrier/effects.js';
import type { StartBarrier } from '../../../protocol/bank/barrier/start-barrier.js';
import type { StartOutput } from '../../../protocol/bank/machine/effects.js';
import type { EpochMachine } from '../../../protocol/bank/machine/epoch-machine.js';
import type { Output, SealedOutput } from '../../../protocol/effects/effects.js';
import { notComparedOf } from '../../../protocol/effects/sealed-output.js';
import { evidenceName } from '../../../protocol/model/evidence/format.js';
import { notComparedInWords, OWNER_REMEDIES } from '../../../report/text/not-compared.js';
import { allInWords, counted } from '../../../report/text/numbers.js';
import { now } from '../../epochs/node.js';
import { bankError, type Halt } from '../../service/bank-error.js';
import { errorFields, type LogFields } from '../../service/logger.js';
import { describePendingChange } from '../../service/pending-change.js';
import { type ConsortiumConfiguration, reconfigurationEpochs } from '../../service/reconfiguration.js';
import { runFields } from '../../storage/epoch-names.js';
import { writeEvidenceFile } from '../../storage/evidence-file.js';
import type { SessionDependencies } from '../connected-bank.js';
import { describeWait } from '../oprf-status.js';
import type { FailedRead } from '../read-state.js';
import { DelayAccount, describeAbsence, describeStall, HaltDetector } from './diagnosis.js';
import { HaltMemory } from './halt-memory.js';
import { OUTDATED, UPGRADE } from './halt-text.js';

/** The reasons why a bank could not sign for its operator's successor. */
const OBSTACLES = {
  'log-lost': 'this bank has lost its log, and cannot sign yet',
  'base-missing': 'this bank lacks the sealed table, and cannot consent without it',
} as const;

const AMNESIA = 'it has lost its log, and is asking the other banks from which epoch it may sign';

const REQUEST = 'with `POST /epochs` or `requestEpoch()`';

/** Describes an abstention from this epoch on. It advises only as many epochs as remain. */
function describeAbstention(epoch: number, through: number): string {
  const fact = `it has lost its log, and follows without signing up to and including epoch ${through}`;
  if (through === epoch) {
    return `${fact}. It signs again once that epoch is sealed. Unless it has begun, the operators can request it ${REQUEST}`;
  }
  const epochs = counted(through + 1 - epoch, 'epoch');
  return `${fact}. To end that sooner, the operators request ${epochs}, one after the other, ${REQUEST}`;
}

const OWN_OUTAGE =
  'this node was down, paused, without links or unable to write while the other banks gathered. ' +
  'Keep it running and linked, with free disk space, whenever an epoch is due';

/** The gap between two decisions above which the process counts as paused, and not as slow. */
const PAUSED_MS = 60_000;

const OUTDATED_ADVICE = `${OUTDATED}. ${UPGRADE}`;

/** The alerts about an epoch that is due, which are over once it is sealed or no longer due. */
const STALL_TOPICS = ['epoch halted', 'epoch not begun', 'records withdrawn'] as const;
/** The alerts about the sealed table, which are over once the bank has it, however it came. */
const TABLE_TOPICS = ['sealed table unavailable', 'sealed table not stored'] as const;

const codeOf = ({ code }: FailedRead): string => (code ? ` (${code})` : '');

/** Reports the outputs and the state of one machine. It decides nothing. */
export class EpochReporter {
  #detector = new HaltDetector();
  readonly #memory = new HaltMemory();
  /** The last epoch whose read was given up, because the other banks had moved on. */
  #lateEpoch = -1;
  /** The last epoch for which this session was reading or ready while a quorum gathered. */
  #attendedEpoch = -1;
  /** The wall clock time of the last decision. A new session thus begins as after a pause. */
  #decidedAt = Number.NEGATIVE_INFINITY;
  /** The time until which statuses may be those that had queued up during a pause. */
  #backlogEndsAt = 0;
  /** The state of the banks when this one last began an epoch, which explains who was left out of it. */
  #banksAtStart: Stall | null = null;
  /** The banks that have been without a link, or without their log, since this one last began an epoch. */
  readonly #droppedOut = new Set<number>();
  readonly nameOf = (bank: number): string => this.consortium.manifest.banks[bank]?.id ?? 'unknown';
  readonly #delays = new DelayAccount(this.nameOf);
  /** The banks that have forwarded a reconfiguration that is too new for this release. */
  readonly #newerBanks = new Set<number>();
  /** The transfers of rows that have been logged since the last seal. */
  readonly #loggedTransfers = new Set<string>();

  constructor(
    private readonly consortium: ConsortiumConfiguration,
    private readonly service: SessionDependencies,
    private readonly machine: EpochMachine,
    private readonly barrier: StartBarrier,
  ) {}

  /** The reason why this bank could not take part in an epoch now, or null. */
  get ownProblem(): string | null {
    // A halt with this cause gives the same advice.
    if (this.#isOutdated) return this.halt?.cause === 'outdated' ? null : OUTDATED_ADVICE;

    const { bank, oprf } = this.machine.parts;
    const { base } = this.machine.state;
    const { isCatchingUp } = this.barrier;
    const { failure } = this.service.readState;
    const unreadable = failure && `its records cannot be read${codeOf(failure)}: ${failure.reason}`;
    // An abstaining bank needs its records to follow an epoch, so waiting alone would not help it.
    if (bank.abstentionLength > 0) return unreadable ? `${unreadable}; ${this.#lostLog}` : this.#lostLog;
    if (bank.diskFailure) return 'its disk has no room for the sealed table';
    if (base.name === 'fetching' && !isCatchingUp) {
      return 'it is fetching the sealed table from the other banks';
    }
    if (base.name === 'unavailable' && !isCatchingUp) return 'no bank has supplied the sealed table';
    if (unreadable) return unreadable;
    if (oprf?.wait) return describeWait(oprf.wait, this.service.config.bank, this.consortium.manifest);
    return isCatchingUp ? 'it is catching up' : null;
  }

  /** The state of a bank that abstains. It advises further epochs only if some are known to remain. */
  get #lostLog(): string {
    const { hasAmnesia, abstentionLength, abstainsThrough, next } = this.machine.parts.bank;
    if (hasAmnesia) return AMNESIA;
    if (abstentionLength > 0) return describeAbstention(next.epoch, abstainsThrough);
    return 'it has lost its log, and signs again from the next epoch';
  }

  /**
   * Whether the consortium has moved on to a newer protocol. A Byzantine bank could claim that, because this
   * release cannot verify such a reconfiguration. Among more than f banks one is honest, and forwards only a
   * reconfiguration that is in force.
   */
  get #isOutdated(): boolean {
    return this.#newerBanks.size > this.consortium.manifest.faults;
  }

  /** Notes that a bank has forwarded a reconfiguration that is too new for this release. */
  onNewerReconfiguration(from: number): void {
    this.#newerBanks.add(from);
  }

  /** The reason why a due epoch is not sealed yet, or null if none is due. */
  get waitReason(): string | null {
    const wait = this.barrier.stalls.waiting(now());
    return wait && this.#withOwnFindings(describeStall(wait, this.nameOf));
  }

  /**
   * The diagnosis of a due epoch that stays unsealed, or null. At a node that runs for one epoch, it is the
   * one from before other such nodes gave up.
   */
  get halt(): Halt | null {
    const halt = this.#diagnose(this.barrier.stalls.current(now()));
    return halt && (this.#memory.halt ?? halt);
  }

  #diagnose(stall: Stall | null): Halt | null {
    const { config } = this.service;
    const readFailure = this.#unreadable && this.#unreadable.fact + codeOf(this.#unreadable);
    this.#detector.isOutdated = this.#isOutdated;
    return stall && this.#detector.diagnose(stall, this.machine, config, this.nameOf, readFailure);
  }

  /** Diagnoses the epoch before it counts as halted, because banks that started earlier leave earlier. */
  #rememberHalt(): void {
    const wait = this.barrier.stalls.waiting(now());
    const linked = wait?.banks.flatMap(({ isPresent, status }, bank) => (isPresent && status ? [bank] : []));
    this.#memory.observe(this.#diagnose(wait), linked ?? [], now().elapsed);
  }

  /** Adds the facts that only this node knows to a description, which rests on the banks' statuses. */
  #withOwnFindings(description: string): string {
    // The statuses date from before the other banks' switch, and no longer describe them.
    if (this.#isOutdated) return OUTDATED_ADVICE;
    return (this.#failedRead && `${this.#failedRead}. Also, `) + description + this.#slowLinks;
  }

  /**
   * The failed read that may explain this bank's absence, or null. A late read may be the retry of a refused
   * export, but a refusal in an earlier epoch does not explain it.
   */
  get #unreadable(): FailedRead | null {
    const { failure } = this.service.readState;
    return failure && failure.epoch >= this.#lateEpoch ? failure : null;
  }

  /**
   * Says why the last read failed, and what to do. It is empty otherwise. It outlasts
   * the read's epoch, because a bank does not read again while it is far behind, or while its peers are gone.
   */
  get #failedRead(): string {
    if (!this.#unreadable) return '';
    const { epoch, reason } = this.#unreadable;
    return `this bank’s last read of its records failed in epoch ${epoch}${codeOf(this.#unreadable)}: ${reason}`;
  }

  /** Says why an epoch went on without this bank's records, and what to do. */
  ownAbsenceAdvice(epoch: number): string {
    if (this.#unreadable?.mayBeLate) return `${this.#failedRead}. Or, ${this.#lateBankAdvice}`;
    if (this.#failedRead) return this.#failedRead;
    if (this.machine.parts.bank.abstains) return this.#lostLog;
    return this.#attendedEpoch === epoch ? this.#lateBankAdvice : OWN_OUTAGE;
  }

  /** Says why an epoch went on without another bank. Only a bank that began the epoch has seen that. */
  #absenceAdviceFor(peer: string, epoch: number): string | undefined {
    if (this.#banksAtStart?.epoch !== epoch) return undefined;
    const index = this.consortium.manifest.indexOf(peer);
    const bank = this.#banksAtStart.banks[index]!;
    return describeAbsence(bank, epoch, peer, this.#droppedOut.has(index)) ?? this.#lateBankAdvice;
  }

  /** A sentence to append to a diagnosis, which names the slow links. It is empty if there are none. */
  get #slowLinks(): string {
    const slow = this.consortium.manifest.banks.filter((_, bank) => this.service.isLinkSlow(bank));
    const names = allInWords(slow.map(({ id }) => id));
    return names && `. Messages to ${names} still arrive, but too slowly for Δ`;
  }

  /** The two settings that decide whether a slow bank takes part, with their values. */
  get #lateBankAdvice(): string {
    const { delta } = this.consortium.manifest.parameters;
    const { gatherMs = 2 * delta } = this.service.config.epochs;
    return [
      `if a bank is only slow, raise "epochs.gatherMs" (${gatherMs} ms) at all banks for a late export,`,
      `or Δ (${delta} ms) with \`concordat node change --delta\` for a slow link or machine`,
    ].join(' ');
  }

  /**
   * Describes the consents to a successor, and the reason why this bank cannot go on with it. Null if there
   * is neither.
   */
  describeChange(successor: Manifest | null): string | null {
    // The change is no longer pending, although the last statuses that this node has received say so.
    if (this.#isOutdated) return null;

    const { barrier, machine } = this;
    const { epoch } = machine.state;
    const { manifest, chain } = this.consortium;
    const own = successor && machine.obstacleToChange;
    let obstacle: string | null = own && OBSTACLES[own];
    if (successor && epoch === chain.epoch) obstacle = 'the manifest in force must first seal an epoch';
    else if (barrier.isStopped && !barrier.board.hasQuorumOfConsents()) {
      obstacle ??= `the banks have stopped before epoch ${epoch}, and cannot return to it`;
    }
    return describePendingChange(manifest, barrier.board.pending(), obstacle);
  }

  /** Reports the end of a read, with its error if it has failed. */
  onRead(epoch: number, end?: { readonly error: unknown }): void {
    const { readState, report } = this.service;
    if (!end) {
      readState.onSuccess();
      return;
    }
    readState.onFailure(epoch, end.error);
    report(end.error);
  }

  /**
   * Notes an export that has not been written since the last seal. That is no alert, because reference data
   * may rest.
   */
  noteStaleExport(epoch: number, modifiedAt: number): void {
    const { log, monitor } = this.service;
    const written = new Date(modifiedAt).toJSON();
    log.write('info', 'export not rewritten', { epoch, written });
    monitor.notice(
      'info',
      `The export has not been written since the last seal. It dates from ${written}.`,
      'export not rewritten',
    );
  }

  /**
   * Writes the files of the bank's proofs. A failure does not stop the node, because the log has them for the
   * next start.
   */
  writeEvidence(): void {
    try {
      for (const evidence of this.machine.parts.bank.evidence) {
        writeEvidenceFile(this.service.config.results, this.consortium.manifest, evidence);
      }
    } catch (error) {
      this.service.report(error);
    }
  }

  onOutput(event: Output): void {
    const { log, monitor } = this.service;
    const { epoch, run } = this.machine.state;
    // A bank that only votes on a stop has not begun the epoch, which may not be due for a day.
    const isViewOfStop = event.type === 'view' && event.epoch === epoch && run.name === 'none';
    if (!isViewOfStop) monitor.output(event);
    if (event.type === 'sealed' || event.type === 'skipped') {
      this.#detector = new HaltDetector();
      monitor.end(...STALL_TOPICS);
      this.#loggedTransfers.clear();
    }
    this.#detector.observe(event);
    switch (event.type) {
      case 'sealed':
        this.#onSealed(event);
        return;
      case 'table-full':
        log.throttled('warn', event.type, { epoch: event.epoch, rows: event.rows });
        return;
      case 'base-unavailable':
        if (this.machine.state.base.name !== 'unavailable') return;
        this.#detector.failedRounds++;
        log.alert('error', 'sealed table unavailable', {
          lacking: event.lacking.map(this.nameOf),
          reason: this.#describeUnavailableTable(event.lacking),
        });
        return;
      case 'base-not-stored':
        this.#onTableNotStored(event.error);
        return;
      case 'base-fetched':
        monitor.end(...TABLE_TOPICS);
        log.write('info', 'sealed table fetched', { rows: event.base.rows, root: toHex(event.base.root) });
        return;
      case 'base-served':
        this.#logTransfer('sealed table served', { peer: this.nameOf(event.to), root: toHex(event.root) });
        return;
      case 'result-served':
        this.#logTransfer('result served', { peer: this.nameOf(event.to), epoch: event.epoch });
        return;
      case 'view':
        log.write(event.view > 0 ? 'info' : 'debug', 'view', { epoch: event.epoch, view: event.view });
        return;
      case 'stop-decided':
        log.write('info', 'stopped for a new manifest', { epoch: event.epoch });
        return;
      case 'refused':
        log.throttled('info', 'message refused', { peer: this.nameOf(event.from), code: event.code });
        return;
      case 'evidence':
        log.write('error', 'evidence', {
          peer: this.nameOf(event.evidence.accused),
          kind: evidenceName(event.evidence),
        });
        this.writeEvidence();
        return;
      case 'suspected':
      case 'too-different':
        log.throttled('warn', event.type, { epoch: event.epoch, peer: this.nameOf(event.bank) });
        return;
      case 'amnesia':
        log.write('warn', event.type, { epoch: event.epoch, reason: AMNESIA });
        return;
      case 'recovered': {
        const { epoch, through } = event;
        if (through < epoch) log.write('info', event.type, { epoch });
        else log.write('warn', event.type, { epoch, through, reason: describeAbstention(epoch, through) });
      }
    }
  }

  /** Logs the first part of each transfer, and no further one, because a peer could fill the log with those. */
  #logTransfer(event: string, fields: LogFields): void {
    const transfer = Object.values(fields).join();
    if (this.#loggedTransfers.has(transfer)) return;
    this.#loggedTransfers.add(transfer);
    this.service.log.write('info', event, fields);
  }

  /** Advises a recovery only if the banks that may still have the table could all be Byzantine. */
  #describeUnavailableTable(lacking: readonly number[]): string {
    const { size, faults } = this.consortium.manifest;
    if (size - 1 - lacking.length <= faults) {
      return `It is missing at ${allInWords(lacking.map(this.nameOf))} too. Bring back a bank that has it, or run \`concordat node recover\`.`;
    }
    return [
      'The other banks do not supply it. They may be away, or this bank may have used up what they serve between two seals.',
      'They serve it again when the next epoch is asked for.',
    ].join(' ');
  }

  #onTableNotStored(cause: unknown): void {
    const { config, log, report } = this.service;
    const error = diskError(cause, config.directory);
    log.alert('error', 'sealed table not stored', errorFields(error));
    report(error);
  }

  onStart(output: StartOutput): void {
    const { log, monitor, report } = this.service;
    switch (output.type) {
      case 'begun':
        monitor.phase(output.epoch, 'agreeing');
        monitor.end('epoch not begun', 'records withdrawn');
        this.#banksAtStart = this.barrier.stalls.waiting(now());
        this.#droppedOut.clear();
        return;
      case 'withdraw':
        this.#detector.retries++;
        log.alert('warn', 'records withdrawn', {
          epoch: output.epoch,
          ...runFields(output.run),
          reason: `the banks did not agree on epoch ${output.epoch} in time, or this bank’s export grew too old, so it will read again`,
        });
        return;
      case 'stalled':
        this.#onStall(output);
        return;
      case 'missed': {
        const reason = this.#withOwnFindings(this.#delays.close(output.banks));
        log.alert('warn', 'scheduled times missed', { missed: output.missedTimes, reason });
        return;
      }
      case 'read-cancelled': {
        const { epoch, isLate } = output;
        if (!isLate) return;
        this.#lateEpoch = epoch;
        const reason = `the banks moved on before this bank had read its records for epoch ${epoch}; ${this.ownAbsenceAdvice(epoch)}`;
        log.alert('warn', 'records late', { epoch, reason });
        report(bankError({ code: 'RECORDS_LATE', epoch }, reason));
        return;
      }
      case 'declined': {
        const topic = output.task === 'start' ? 'epoch left to the others' : 'successor not taken';
        log.alert('error', topic, { epoch: output.epoch, ...errorFields(output.error) });
      }
    }
  }

  /** Reports how far the banks are on their way into the epoch. */
  onProgress(): void {
    const { barrier } = this;
    const { monitor, log } = this.service;
    const { epoch, wish, stage } = barrier.status;
    this.#delays.observe(barrier.stalls, now());
    this.#noteAttendance();
    this.#noteDropOuts();
    if (barrier.board.present.length < this.consortium.manifest.size) this.#detector.failedRounds = 0;
    this.#endNotices();
    if (this.service.isBatchRun) this.#rememberHalt();
    this.#detector.hasRead ||= barrier.hasRecords;
    if (wish > 0) monitor.phase(epoch, barrier.board.wishedRun(epoch) > 0 ? 'gathering' : 'asked');
    const reason = stage === 'ready' && this.waitReason;
    if (reason) log.throttled('info', 'waiting', { epoch, reason });
  }

  /** Notes whether this bank is there while the banks gather. Only then can it be left out for being slow. */
  #noteAttendance(): void {
    const { board, status } = this.barrier;
    const { quorum, parameters } = this.consortium.manifest;
    const { wall, elapsed } = now();
    if (wall - this.#decidedAt > PAUSED_MS) {
      this.#attendedEpoch = -1;
      this.#backlogEndsAt = elapsed + parameters.delta;
    }
    this.#decidedAt = wall;
    if (elapsed < this.#backlogEndsAt || status.stage === 'unavailable' || board.epoch > status.epoch) return;
    const gathered = board.banksWith(status.epoch, ({ wish }) => wish > 0);
    if (gathered.length >= quorum) this.#attendedEpoch = status.epoch;
  }

  /** Notes the banks that cannot take part now, because such a bank may be back by the time of the seal. */
  #noteDropOuts(): void {
    const { present, statuses } = this.barrier.board;
    for (const bank of this.consortium.manifest.banks.keys()) {
      if (!present.includes(bank) || statuses.get(bank)?.losses?.log) this.#droppedOut.add(bank);
    }
  }

  /** Ends the notices whose states no longer hold. */
  #endNotices(): void {
    const { monitor } = this.service;
    const { bank } = this.machine.parts;
    if (!this.barrier.stalls.waiting(now())) monitor.end(...STALL_TOPICS);
    if (this.machine.state.base.name === 'held' && !bank.diskFailure) monitor.end(...TABLE_TOPICS);
    if (bank.abstentionLength === 0) monitor.end('abstention');
  }

  /**
   * Names each bank whose records were not compared. The lines are not throttled, because each concerns
   * another result.
   */
  #onSealed(sealed: SealedOutput): void {
    const { config, log, monitor, report } = this.service;
    const { epoch } = sealed;
    if (sealed.inputs.includes(this.consortium.manifest.indexOf(config.bank))) monitor.end('records late');
    // The page's breaks and its ledger keep what earlier epochs did not compare.
    monitor.end('not compared');
    for (const entry of notComparedOf(this.consortium.manifest, sealed)) {
      const { bank: peer, keys, cause, field } = entry;
      const absenceAdvice =
        peer === config.bank ? this.ownAbsenceAdvice(epoch) : this.#absenceAdviceFor(peer, epoch);
      const remedies: Partial<Record<typeof cause, string | undefined>> = {
        ...OWNER_REMEDIES,
        'left-out': absenceAdvice,
      };
      const advice = remedies[cause];
      const finding = `not compared in epoch ${epoch}: ${notComparedInWords([entry])}`;
      const reason = advice ? `${finding}; ${advice}` : finding;
      log.write('warn', 'not compared', { epoch, peer, keys, cause, field, advice });
      monitor.notice('warn', reason, 'not compared');
      if (peer === config.bank && cause === 'left-out') {
        report(bankError({ code: 'RECORDS_LEFT_OUT', epoch }, reason));
      }
    }
  }

  /**
   * Logs a stall, which the barrier reports once a minute. The program is told of each cause once in an
   * epoch.
   */
  #onStall(stall: Stall): void {
    const { config, log, monitor, report } = this.service;
    const { epoch, isUnderWay } = stall;
    const waitedMs = Math.round(stall.waitedMs);
    const detector = this.#detector;
    // The OPRF evaluations of a large table may take hours before the epoch begins. They count as progress
    // only while the epoch depends on them, or a Byzantine bank could hide a halt by asking for one now and
    // then.
    const awaited = stall.banks.filter(
      ({ isPresent, status }) => !isPresent || status?.stage === 'evaluating',
    );
    const isEvaluating = !isUnderWay && awaited.length > this.consortium.manifest.faults;
    const granted = isEvaluating ? this.machine.parts.oprf?.usage.map(({ total }) => total) : [];
    const sign = `${monitor.progress?.phase} ${detector.hasRead} ${granted}`;
    if (sign !== detector.progress.sign) detector.progress = { sign, waitedMs };
    detector.isReplaced = Math.max(...reconfigurationEpochs(config.successors)) > this.consortium.chain.epoch;
    const { halt } = this;
    const details = this.#withOwnFindings(describeStall(stall, this.nameOf));
    monitor.end(halt ? 'epoch not begun' : 'epoch halted');
    if (!halt) {
      if (!isUnderWay) log.alert('warn', 'epoch not begun', { epoch, waitedMs, reason: details });
      return;
    }
    const { reason, ...facts } = halt;
    log.alert('error', 'epoch halted', { ...halt, waitedMs, details });
    if (!detector.reported.has(halt.cause)) report(bankError({ code: 'EPOCH_HALTED', ...facts }, reason));
    detector.reported.add(halt.cause);
  }
}
