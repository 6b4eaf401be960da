/**
 * Runs whole nodes on simulated computers: the service, its jobs, their hosts and their stores. The checks see only what
 * a user or a peer sees: messages, log events, and the answers of the banks' handles. Set `TRACE=1` to print the logs.
 */

import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { decodeFrame } from '../../../src/host/transport/channels.js';
import type { LogFields } from '../../../src/node/service/logger.js';
import { Random } from '../../../src/protocol/local/random.js';
import { adversaries } from '../../../src/sim/adversaries/adversaries.js';
import { EquivocationChecker } from '../../../src/sim/invariants/equivocation.js';
import { createMessageReader } from '../../../src/sim/network/message-reader.js';
import { Cluster, type SimulatedNode } from '../../../src/testing/cluster.js';
import { type Verdict, violationOf } from '../campaign.js';
import type { Cryptography } from './cryptography.js';
import { Operator } from './operator.js';
import { FUNCTION_TERMS, functionAt } from './reconcile-function.js';
import { MACHINE, ReplicationClient } from './replication-client.js';
import { DELTA, type NodeScenario, PERIOD_MS } from './scenario.js';
import { csvOf, DISPUTED_KEY, ResultChecker, SCHEMA, type Table, tableOf } from './tables.js';

/** The situations whose share the campaign reports, with the share that each must reach. */
export const MIN_NODE_COVERAGE = {
  'a killed process': 0.1,
  'a power failure': 0.25,
  'a power failure of all banks': 0.1,
  'a torn log': 0.005,
  'a write that found the disk full': 0.2,
  'a lost disk': 0.1,
  'a restored backup': 0.1,
  'a skewed clock': 0.3,
  'a change of manifest': 0.3,
  'a fetched table': 0.2,
  'a reconcile function': 0.15,
  'a failed call': 0.05,
  'a resolution without a certificate': 0.02,
};

/** The interval at which operators and services act. */
const POLL_MS = 500;
/** The time after the faults within which everything must work again: runs time out, and skewed clocks meet. */
const RECOVERY_MS = 240_000;
/** The same limit, in epochs that the other banks seal meanwhile. */
const RECOVERY_EPOCHS = 40;
/** The log events that no honest bank has, and those that it has only about a Byzantine peer. */
const FAILURES = ['failed', 'log stopped', 'result differs from the seal', 'decision contested'];
const ACCUSATIONS = ['evidence', 'log evidence', 'vote changed'];

class NodeSimulation {
  readonly violations = new Set<string>();
  readonly cluster: Cluster;
  readonly #operator: Operator;
  readonly #clients = new Map<SimulatedNode, ReplicationClient>();
  readonly #events = new Set<string>();
  /** The roots that banks report for each sealed epoch: one, or with a function the sealed and the certified one. */
  readonly #roots: Set<unknown>[] = [];
  /** The pairs of bank and epoch in which the function was called. */
  readonly #calls = new Set<string>();
  /** For each bank, the last epoch that it has sealed with rows as one of the inputs. */
  readonly #included = new Map<string, number>();
  /** For each bank, the epochs whose results it has written and not pruned. */
  readonly #written = new Map<string, Set<number>>();
  /** The version of the table in the banks' databases, if they are fed. */
  #fedVersion = 0;
  /** The latest time with which a bank has dated its change. A clock that has jumped dates it in the future. */
  #changedAt = 0;
  /** The epochs that were scheduled for an earlier time, and so rightly lack that bank's change. */
  readonly #beforeChange = new Set<number>();
  /** The number of changes whose consents are scheduled. */
  #planned = 0;
  /** The epoch that all honest members must take part in after the faults, or a later one. */
  #target = Number.POSITIVE_INFINITY;

  constructor(
    private readonly scenario: NodeScenario,
    cryptography: Cryptography,
  ) {
    const { seed, banks, profile, hasStatistics, replicates, source, trigger, prunes, reconcileFunction } =
      scenario;
    const wait = (ms: number) => new Promise<void>((resolve) => this.cluster.scheduler.after(ms, resolve));
    this.cluster = new Cluster({
      ...cryptography(),
      banks,
      random: new Random(seed),
      // The first scheduled time comes soon after the nodes have started.
      startTime: Date.UTC(2030, 0, 1) - 1000,
      terms: {
        schema: SCHEMA,
        parameters: {
          delta: DELTA,
          statistics: hasStatistics ? 'on' : 'none',
          ...(reconcileFunction && { reconcileFunction: FUNCTION_TERMS }),
        },
        oprf: profile === 'private' ? {} : undefined,
      },
      configOf: () => ({
        stopMs: PERIOD_MS,
        ...(trigger === 'schedule' && { epochs: { cron: `*/${PERIOD_MS / 1000} * * * * *` } }),
        ...(source === 'export' && { data: { source: 'exports/{epoch}.csv' } }),
        ...(prunes && { keepResults: 2, keepEpochs: 2 }),
      }),
      records: (bank, { epoch }) => this.#tableAt(bank, epoch),
      functionOf: reconcileFunction && ((bank) => functionAt(bank, reconcileFunction, wait)),
      machine: replicates ? MACHINE : undefined,
      onLog: (bank, _, event, fields) => this.#onLog(bank, event, fields),
    });
    this.#operator = new Operator(this.cluster, scenario, this.#violate);
    this.#operator.onDiskReplaced = (bank) => {
      this.#written.get(bank)!.clear();
      this.#clients.get(this.cluster.nodes.get(bank)!)?.vote();
    };
  }

  get coverage(): Record<keyof typeof MIN_NODE_COVERAGE, boolean> {
    const { occurred } = this.#operator;
    const events = this.#events;
    return {
      'a killed process': occurred.has('kill'),
      'a power failure': occurred.has('power'),
      'a power failure of all banks': occurred.has('blackout'),
      'a torn log': events.has('incomplete record dropped'),
      'a write that found the disk full': events.has('out of service') || events.has('results not written'),
      'a lost disk': occurred.has('lost-disk'),
      'a restored backup': occurred.has('restored-backup'),
      'a skewed clock': occurred.has('clock-jump') || this.scenario.skewsMs.some((skew) => skew > DELTA),
      'a change of manifest': events.has('manifest changed'),
      'a fetched table': events.has('sealed table fetched'),
      'a reconcile function': events.has('reconcile function called'),
      'a failed call': events.has('reconcile function failed'),
      'a resolution without a certificate': events.has('disputed keys unresolved'),
    };
  }

  async run(): Promise<void> {
    const { scenario, cluster } = this;
    this.#setUp();
    await Promise.all(scenario.banks.map((bank) => cluster.nodes.get(bank)!.start()));
    this.#operator.begin();
    if (scenario.replicates) this.#planCalls();
    for (let time = 0; this.violations.size === 0; time += POLL_MS) {
      if (time === scenario.healMs) this.#target = this.#roots.length;
      this.#target = Math.max(this.#target, ...cluster.firstEpochs);
      const [unfinished] = time > scenario.healMs ? this.#unfinished() : ['the faults last'];
      if (!unfinished) break;
      const isOverdue =
        time > scenario.healMs + RECOVERY_MS || this.#roots.length > this.#target + RECOVERY_EPOCHS;
      if (isOverdue) this.#violate(`termination: ${unfinished}`);
      this.#poll(time);
      await cluster.scheduler.advance(POLL_MS);
    }
    // Without links no further epoch is sealed, and so no result is pruned while it is read.
    for (const one of cluster.nodes.keys())
      for (const other of cluster.nodes.keys()) cluster.network.setCut(one, other, true);
    await cluster.scheduler.advance(POLL_MS);
    for (const node of this.#honestMembers) if (this.violations.size === 0) await this.#checkResults(node);
  }

  readonly #violate = (violation: string): void => void this.violations.add(violation);

  get #hasLostLog(): boolean {
    return this.scenario.faults.some(({ type }) => type === 'lost-disk' || type === 'restored-backup');
  }

  get #honestMembers(): SimulatedNode[] {
    const { nodes, generations } = this.cluster;
    return [...nodes.values()].filter(
      ({ name, adversary }) => !adversary && generations.at(-1)!.keyNames.has(name),
    );
  }

  #setUp(): void {
    const { scenario, cluster } = this;
    const { nodes, network, generations } = cluster;
    for (const change of scenario.changes) cluster.prepareSuccessor(change);
    for (const [i, node] of [...nodes.values()].entries()) {
      node.computer.clockOffset += scenario.skewsMs[i] ?? 0;
      if (node.name === scenario.byzantine?.bank) node.adversary = adversaries[scenario.byzantine.strategy];
      this.#written.set(node.name, new Set());
    }
    this.#export(0);
    network.maxLatencyMs = scenario.maxLatencyMs;
    const observers = new Map(
      generations.map(({ manifest, keyNames }) => {
        const checker = new EquivocationChecker({ ids: [...keyNames.keys()] }, (guarantee, what) =>
          this.#violate(`${guarantee}: ${what}`),
        );
        return [toHex(manifest.consortiumId), { checker, read: createMessageReader(manifest.size) }];
      }),
    );
    network.onSend = ({ manifest, from, bytes }) => {
      const { channel, message } = decodeFrame(bytes);
      if (channel !== 'epochs' || nodes.get(manifest.banks[from]!.id)!.adversary) return;
      const { checker, read } = observers.get(toHex(manifest.consortiumId))!;
      checker.onMessage(from, read(message)!);
    };
  }

  /** Lets each bank vote once and submit once while the faults last, and one of them again afterwards. */
  #planCalls(): void {
    const { scheduler, nodes } = this.cluster;
    const { seed, healMs } = this.scenario;
    const random = new Random(seed).fork('calls');
    for (const [i, node] of [...nodes.values()].entries()) {
      const client = new ReplicationClient(node, this.#violate);
      this.#clients.set(node, client);
      scheduler.after(random.int(healMs), () => client.vote());
      scheduler.after(random.int(healMs), () => client.submit(i));
    }
    scheduler.after(healMs, () => this.#clients.get(random.pick(this.#honestMembers))!.submit(nodes.size));
  }

  #tableAt(bank: string, epoch: number): Table {
    const { source, mistaken, reconcileFunction } = this.scenario;
    const disputed = reconcileFunction ? [{ k: DISPUTED_KEY, v: bank.charCodeAt(0) }] : [];
    const table = [...tableOf(source === 'feed' ? this.#fedVersion : epoch), ...disputed];
    return bank === mistaken && epoch === 1 ? table.with(1, { k: 1, v: -1 }) : table;
  }

  #export(epoch: number): void {
    if (this.scenario.source !== 'export') return;
    for (const node of this.cluster.nodes.values())
      node.write(`exports/${epoch}.csv`, csvOf(this.#tableAt(node.name, epoch)));
  }

  /** Lets the operators consent to the next successor, each in their own time, once its predecessor is in force. */
  #planConsents(): void {
    const { firstEpochs, generations, nodes, scheduler } = this.cluster;
    const change = this.scenario.changes[this.#planned];
    if (!change || firstEpochs.length <= this.#planned) return;
    const members = [...generations[this.#planned]!.keyNames.keys()];
    const next = { ...generations[++this.#planned]!, after: firstEpochs.at(-1)! };
    for (const [i, bank] of members.entries())
      scheduler.after(change.delaysMs[i] ?? 0, () => nodes.get(bank)!.consentTo(next));
  }

  #poll(time: number): void {
    const { source, trigger, healMs } = this.scenario;
    const isChanging = time === PERIOD_MS / 2;
    if (isChanging) this.#fedVersion = 1;
    this.#planConsents();
    this.#operator.supervise();
    for (const node of this.cluster.nodes.values()) {
      const { handle } = node;
      if (handle?.status().state !== 'open') continue;
      const at = new Date(node.computer.wallTime);
      if (isChanging) this.#changedAt = Math.max(this.#changedAt, at.getTime());
      const changes = isChanging
        ? [{ at, remove: { k: 2 } }, ...tableOf(1).map((upsert) => ({ at, upsert }))]
        : [];
      if (source === 'feed') handle.apply(changes, at);
      const isDue = time % (time < healMs ? PERIOD_MS : PERIOD_MS / 2) === POLL_MS;
      if (trigger === 'requests' && isDue) handle.requestEpoch().catch(() => {});
      this.#clients.get(node)?.poll();
    }
    const lists = [...this.#clients.values()].map(({ list }) => list).sort((a, b) => b.length - a.length);
    for (const list of lists) {
      if (new Set(list).size < list.length) this.#violate(`log: an operation is executed twice in ${list}`);
      if (list.some((byte, i) => byte !== lists[0]![i]))
        this.#violate(`log: banks execute ${list} and ${lists[0]}`);
    }
  }

  /** Yields what honest members have yet to achieve after the faults. */
  *#unfinished(): Iterable<string> {
    const { firstEpochs, generations } = this.cluster;
    if (firstEpochs.length < generations.length) yield `manifest ${firstEpochs.length} is not in force`;
    const confirmed = [...this.#clients.values()].flatMap((client) => client.confirmed);
    for (const node of this.#honestMembers) {
      const { name, handle } = node;
      const client = this.#clients.get(node);
      const status = handle?.status();
      const epoch = this.#included.get(name) ?? -1;
      if (status?.state !== 'open' || epoch < this.#target || !this.#written.get(name)!.has(epoch))
        yield `${name} has no part in an epoch from ${this.#target} on, and is in ${status?.epoch}: ${status?.problems.join('; ')}`;
      if (client && !(client.isDone && confirmed.every((byte) => client.list.includes(byte))))
        yield `${name} has executed [${client.list}] of [${confirmed}], and its decision is ${client.outcome} (${client.lastError})`;
    }
  }

  #onLog(bank: string, event: string, fields: LogFields): void {
    const { scheduler, nodes } = this.cluster;
    const text = () => `${bank} logs "${event}" ${JSON.stringify(fields)}`;
    if (process.env.TRACE) console.log(scheduler.now, text());
    this.#operator.onLog(bank, event, fields);
    if (nodes.get(bank)!.adversary) return;
    const epoch = fields.epoch as number;
    this.#events.add(event);
    // The operator judges a node that fails before it has started.
    if (FAILURES.includes(event) && nodes.get(bank)!.isRunning) this.#violate(`failure: ${text()}`);
    if (ACCUSATIONS.includes(event) && fields.peer !== this.scenario.byzantine?.bank)
      this.#violate(`integrity: ${text()}`);
    if (event === 'results written') this.#written.get(bank)!.add(epoch);
    // One of the two kept results may be from a process that was killed before it could report it.
    if (event === 'results pruned' && this.scenario.prunes && epoch < this.#roots.length - 2)
      this.#written.get(bank)!.delete(epoch);
    if (event === 'reconcile function called') {
      if (this.#calls.has(`${bank}/${epoch}`)) this.#violate(`calls: ${text()} again`);
      this.#calls.add(`${bank}/${epoch}`);
    }
    if (event !== 'epoch sealed') return;
    if (!this.#roots[epoch]) this.#export(epoch + 1);
    if (Date.parse(fields.scheduled as string) < this.#changedAt) this.#beforeChange.add(epoch);
    this.#roots[epoch] ??= new Set();
    if (this.#roots[epoch].add(fields.root).size > (this.scenario.reconcileFunction ? 2 : 1))
      this.#violate(`agreement: ${text()}`);
    if (fields.state === 'complete' && (fields.inputs as string[]).includes(bank))
      this.#included.set(bank, epoch);
  }

  /** Reads every result that a bank has reported as written, unless it was to prune it. */
  async #checkResults({ name, handle }: SimulatedNode): Promise<void> {
    const { prunes, source, reconcileFunction, byzantine } = this.scenario;
    const isFunctionSound =
      reconcileFunction && reconcileFunction.faulty.length + Number(byzantine !== null) <= 1;
    const checker = new ResultChecker();
    const epochs = [...this.#written.get(name)!].sort((a, b) => a - b).slice(prunes ? -2 : 0);
    for (const epoch of epochs) {
      const fedVersions = epoch > this.#target && !this.#beforeChange.has(epoch) ? [1] : [0, 1];
      const controller = new AbortController();
      this.cluster.scheduler.after(POLL_MS, () => controller.abort());
      try {
        const { value } = await handle!.results({ after: epoch - 1, signal: controller.signal }).next();
        const mustHaveRows = epoch === this.#included.get(name);
        if (value!.epoch !== epoch || (mustHaveRows && value!.state !== 'complete'))
          this.#violate(
            `durability: ${name} gives epoch ${value!.epoch}, ${value!.state}, for epoch ${epoch}`,
          );
        // A bank that has lost its log may still abstain, and then counts against f too.
        const mustResolve = isFunctionSound && mustHaveRows && epoch > this.#target && !this.#hasLostLog;
        const fault = await checker.check(value!, source === 'feed' ? fedVersions : [epoch], mustResolve);
        if (fault) this.#violate(`validity: epoch ${epoch} at ${name} ${fault}`);
      } catch (error) {
        this.#violate(`durability: epoch ${epoch} at ${name} cannot be read: ${error}`);
      }
    }
  }
}

export async function runNodes(scenario: NodeScenario, cryptography: Cryptography): Promise<Verdict> {
  const simulation = new NodeSimulation(scenario, cryptography);
  const { violations } = simulation;
  // A rejection that nobody handles ends the process of a real node.
  const onError = (error: unknown) => violations.add(violationOf(error));
  process.on('unhandledRejection', onError);
  await simulation.run().catch(onError);
  await simulation.cluster.close();
  process.off('unhandledRejection', onError);
  return { violations: [...violations], coverage: simulation.coverage };
}
