import { ConcordatError } from '../errors/error.js';
import type { Random } from './random.js';

/** The error for an invalid network model. */
export type NetworkError = {
  /** A parameter of the network model is invalid. */
  readonly code: 'NETWORK_INVALID';
  /** The name of the invalid parameter. */
  readonly parameter: string;
  /** A description of the problem. */
  readonly reason: string;
};

/**
 * A period during which banks in different groups cannot reach each other. A bank that is in no group can
 * reach all banks. A simulation of epochs counts its times from the moment at which a bank begins the first
 * view.
 * @category Networks
 * @stable
 */
export interface Partition {
  /** The time at which the partition starts, in milliseconds. */
  readonly fromMs: number;
  /** The time at which the partition heals, in milliseconds. */
  readonly untilMs: number;
  /** The bank indices of each group. */
  readonly groups: readonly (readonly number[])[];
}

/** An initial period of asynchrony, in which Δ does not hold and messages can be lost permanently. */
export interface Instability {
  /** The time from which new transmissions are no longer affected, in milliseconds. */
  readonly untilMs: number;
  /** The probability that a transmission is lost permanently, as happens when a connection breaks. */
  readonly drop: number;
  /**
   * The probability that a transmission is delayed by an extra 1 to `lateMs` milliseconds, so that later ones
   * can overtake it.
   */
  readonly late: number;
  /** The maximum extra delay in milliseconds. */
  readonly lateMs: number;
}

/**
 * The behaviour of the links between banks. Times are whole milliseconds, sizes are bytes, and probabilities
 * apply to each transmission. A model is plain data, so that a report can print every parameter.
 *
 * Links are reliable, like TCP: a message that is lost or blocked by a partition is retransmitted until it
 * arrives. Messages that were not lost, blocked or reordered arrive in the order in which they were sent.
 * @category Networks
 * @stable
 */
export interface NetworkModel {
  /** The name shown in reports. */
  readonly name: string;
  /** The one-way delay of a transmission, drawn uniformly from this inclusive range. */
  readonly latencyMs: { readonly min: number; readonly max: number };
  /**
   * A square matrix of delays between regions, which are added to `latencyMs`. Bank i is in region i modulo
   * the number of regions. An empty matrix means that distance has no effect.
   */
  readonly regionsMs: readonly (readonly number[])[];
  /** The maximum jitter. A uniformly drawn delay from 0 to this value is added to every transmission. */
  readonly jitterMs: number;
  /** The probability that a transmission is lost. It is at most 0.9, so that retransmission terminates. */
  readonly loss: number;
  /** The probability that a message is delivered twice. */
  readonly duplicate: number;
  /**
   * The probability that a transmission is delayed by an extra 1 to `reorderMs` milliseconds, so that later
   * ones can overtake it.
   */
  readonly reorder: number;
  /** The maximum extra delay of a reordered transmission. */
  readonly reorderMs: number;
  /** The bandwidth of each bank's uplink, which sends one message at a time. Infinity means no limit. */
  readonly bandwidthBytesPerMs: number;
  /** The time from a loss, or from the end of a partition, until the link retransmits. */
  readonly retransmitMs: number;
  /** The partitions of the network. They may overlap. */
  readonly partitions: readonly Partition[];
  /** @internal An optional initial period of asynchrony. */
  readonly unstable?: Instability;
  /**
   * The Δ that a manifest for this network should state: an upper bound on the delay of a message that is
   * neither lost nor blocked by a partition, provided that uplinks are not congested. It should
   * exceed the sum of the longest latency, distance, jitter and reordering.
   */
  readonly deltaMs: number;
}

/** The outcome of one attempt to transmit a message. `retryAt` and `arrivals` are times in milliseconds. */
export type Transmission =
  /** A partition separates the banks. Nothing was sent, and the sender tries again at `retryAt`. */
  | { readonly kind: 'held'; readonly retryAt: number }
  /** The message was lost and is retransmitted at `retryAt`. */
  | { readonly kind: 'lost'; readonly retryAt: number }
  /** The message was lost permanently. */
  | { readonly kind: 'dropped' }
  /** The message arrives, twice if the link duplicated it. Each arrival counts as one transmission. */
  | { readonly kind: 'sent'; readonly arrivals: readonly number[] };

/**
 * Returns a network without faults, on which a message takes between half of `latencyMs` and all of it, plus
 * jitter.
 */
export function synchronousNetwork(latencyMs: number): NetworkModel {
  return {
    name: 'synchronous',
    latencyMs: { min: Math.ceil(latencyMs / 2), max: latencyMs },
    regionsMs: [],
    jitterMs: Math.floor(latencyMs / 10),
    loss: 0,
    duplicate: 0,
    reorder: 0,
    reorderMs: 0,
    bandwidthBytesPerMs: Infinity,
    retransmitMs: 2 * latencyMs + 1,
    partitions: [],
    deltaMs: 2 * latencyMs + 1,
  };
}

/** Returns the longest time from the end of a transmission to its arrival, in milliseconds. */
export function propagationBoundMs(model: NetworkModel): number {
  const distance = Math.max(0, ...model.regionsMs.flat());
  const reordered = model.reorder > 0 ? model.reorderMs : 0;
  return model.latencyMs.max + distance + model.jitterMs + reordered;
}

/**
 * Returns whether Δ bounds the delay of every message, so that termination can be required. This assumes that
 * uplinks are not congested; `World.slowestMs` reports the actual longest delay.
 */
export function isTimely(model: NetworkModel): boolean {
  const { loss, partitions, deltaMs, unstable } = model;
  return loss === 0 && partitions.length === 0 && !unstable && propagationBoundMs(model) <= deltaMs;
}

/**
 * Returns the time in milliseconds at which all partitions and any instability are over, or 0 if there are
 * none.
 */
export function healedAtMs(model: NetworkModel): number {
  return Math.max(0, model.unstable?.untilMs ?? 0, ...model.partitions.map(({ untilMs }) => untilMs));
}

/** Applies a network model to individual transmissions, and tracks the backlog on each bank's uplink. */
export class Network {
  /** The time from which the model's partitions and instability are counted. Neither applies before it. */
  faultsFromMs = 0;
  /** The time at which each uplink becomes free, multiplied by the bandwidth so that it stays an integer. */
  readonly #uplinks: Float64Array;
  /** The latest in-order arrival time on each link, at index `from * banks + to`. */
  readonly #latestArrivals: Float64Array;

  /** @throws {@link NetworkError} if a parameter of the model is invalid for this number of banks */
  constructor(
    private readonly model: NetworkModel,
    private readonly banks: number,
    private readonly random: Random,
  ) {
    checkModel(model, banks);
    this.#uplinks = new Float64Array(banks);
    this.#latestArrivals = new Float64Array(banks * banks);
  }

  /** Puts `size` bytes on the uplink of `from` at time `now`, and draws the outcome. */
  transmit(now: number, from: number, to: number, size: number): Transmission {
    const healed = this.#healedAt(this.#freeAt(now, from) - this.faultsFromMs, from, to);
    if (healed !== null) {
      return { kind: 'held', retryAt: this.faultsFromMs + healed + this.model.retransmitMs };
    }
    const left = this.#occupyUplink(now, from, size);
    const unstable = this.#unstableAt(now);
    if (unstable && this.random.chance(unstable.drop)) return { kind: 'dropped' };
    if (this.random.chance(this.model.loss)) return { kind: 'lost', retryAt: left + this.model.retransmitMs };
    const arrivals = [this.#drawArrival(left, from, to)];
    // A duplicate models a spurious TCP retransmission, so it occupies the uplink again.
    if (this.random.chance(this.model.duplicate)) {
      arrivals.push(this.#drawArrival(this.#occupyUplink(now, from, size), from, to));
    }
    return { kind: 'sent', arrivals };
  }

  /** Returns the time at which the uplink can start to send a new message. */
  #freeAt(now: number, from: number): number {
    const { bandwidthBytesPerMs: rate } = this.model;
    return rate === Infinity ? now : Math.max(now, Math.floor(this.#uplinks[from]! / rate));
  }

  /**
   * Occupies the uplink with `size` bytes, and returns the first whole millisecond by which they have been
   * sent.
   */
  #occupyUplink(now: number, from: number, size: number): number {
    const { bandwidthBytesPerMs: rate } = this.model;
    if (rate === Infinity) return now;
    this.#uplinks[from] = Math.max(this.#uplinks[from]!, now * rate) + size;
    return Math.ceil(this.#uplinks[from]! / rate);
  }

  #drawArrival(left: number, from: number, to: number): number {
    const { latencyMs, regionsMs, jitterMs, reorder, reorderMs } = this.model;
    const regions = regionsMs.length;
    const distance = regions === 0 ? 0 : regionsMs[from % regions]![to % regions]!;
    const latency = latencyMs.min + this.random.int(latencyMs.max - latencyMs.min + 1);
    const at = left + distance + latency + this.random.int(jitterMs + 1);
    const unstable = this.#unstableAt(left);
    if (unstable && this.random.chance(unstable.late)) return at + 1 + this.random.int(unstable.lateMs);
    if (this.random.chance(reorder)) return at + (reorderMs > 0 ? 1 + this.random.int(reorderMs) : 0);
    const link = from * this.banks + to;
    this.#latestArrivals[link] = Math.max(this.#latestArrivals[link]!, at);
    return this.#latestArrivals[link]!;
  }

  #unstableAt(at: number): Instability | null {
    const { unstable } = this.model;
    return unstable && at >= this.faultsFromMs && at < this.faultsFromMs + unstable.untilMs ? unstable : null;
  }

  /**
   * Returns the time at which the partitions that currently separate two banks heal, or null if none does.
   */
  #healedAt(at: number, a: number, b: number): number | null {
    let healed: number | null = null;
    for (const { fromMs, untilMs, groups } of this.model.partitions) {
      if (at < fromMs || at >= untilMs) continue;
      const theirs = groups.filter((group) => group.includes(a) || group.includes(b));
      if (theirs.length === 2) healed = Math.max(healed ?? 0, untilMs);
    }
    return healed;
  }
}

/** The limit on times in a model. It exceeds any realistic delay, and sums of many such times stay exact. */
const MAX_MS = 2 ** 32;

function checkModel(model: NetworkModel, banks: number): void {
  const { latencyMs, bandwidthBytesPerMs: rate } = model;
  for (const name of ['jitterMs', 'reorderMs', 'retransmitMs', 'deltaMs'] as const) {
    checkMs(name, model[name]);
  }
  checkMs('latencyMs.min', latencyMs.min);
  checkMs('latencyMs.max', latencyMs.max);
  if (latencyMs.min > latencyMs.max) throwNetworkError('latencyMs', 'has its min above its max');
  // Retransmitting without any delay would stop the simulated clock.
  if (model.retransmitMs < 1) throwNetworkError('retransmitMs', 'is below 1');
  for (const name of ['duplicate', 'reorder'] as const) checkChance(name, model[name], 1);
  checkChance('loss', model.loss, 0.9);
  if (rate !== Infinity && !(Number.isSafeInteger(rate) && rate >= 1 && rate <= MAX_MS)) {
    throwNetworkError('bandwidthBytesPerMs', 'is neither a whole number of 1 or more nor Infinity');
  }
  for (const row of model.regionsMs) {
    if (row.length !== model.regionsMs.length) throwNetworkError('regionsMs', 'is not square');
    for (const distance of row) checkMs('regionsMs', distance);
  }
  for (const partition of model.partitions) checkPartition(partition, banks);
  if (model.unstable) checkInstability(model.unstable);
}

function checkInstability({ untilMs, drop, late, lateMs }: Instability): void {
  checkMs('unstable.untilMs', untilMs);
  checkMs('unstable.lateMs', lateMs);
  checkChance('unstable.drop', drop, 1);
  checkChance('unstable.late', late, 1);
  if (late > 0 && lateMs < 1) throwNetworkError('unstable.lateMs', 'is 0, so no message could be late');
}

function checkPartition({ fromMs, untilMs, groups }: Partition, banks: number): void {
  checkMs('partitions.fromMs', fromMs);
  checkMs('partitions.untilMs', untilMs);
  if (fromMs > untilMs) throwNetworkError('partitions', 'has one that ends before it begins');
  const seen = new Set<number>();
  for (const bank of groups.flat()) {
    if (!Number.isInteger(bank) || bank < 0 || bank >= banks) {
      throwNetworkError('partitions.groups', `has bank ${bank}, but there are ${banks}`);
    }
    if (seen.has(bank)) throwNetworkError('partitions.groups', `has bank ${bank} twice`);
    seen.add(bank);
  }
}

function checkMs(parameter: string, value: number): void {
  if (!Number.isInteger(value) || value < 0 || value > MAX_MS) {
    throwNetworkError(parameter, `is ${value}, not a whole number of milliseconds from 0 to 2^32`);
  }
}

function checkChance(parameter: string, value: number, most: number): void {
  if (!(value >= 0 && value <= most)) {
    throwNetworkError(parameter, `is ${value}, not a probability up to ${most}`);
  }
}

/** Throws a typed {@link NetworkError}. */
export function throwNetworkError(parameter: string, reason: string): never {
  throw new ConcordatError<NetworkError>(
    { code: 'NETWORK_INVALID', parameter, reason },
    `network: ${parameter} ${reason}`,
  );
}

/** Returns the parameters of a model by name, formatted for a report. */
export function describeNetwork(model: NetworkModel): Record<string, number | string> {
  const { bandwidthBytesPerMs: rate } = model;
  return {
    name: model.name,
    latencyMinMs: model.latencyMs.min,
    latencyMaxMs: model.latencyMs.max,
    regionsMs: model.regionsMs.map((row) => row.join(' ')).join(' / ') || 'none',
    jitterMs: model.jitterMs,
    loss: model.loss,
    duplicate: model.duplicate,
    reorder: model.reorder,
    reorderMs: model.reorderMs,
    bandwidthBytesPerMs: rate === Infinity ? 'unlimited' : rate,
    retransmitMs: model.retransmitMs,
    partitions: model.partitions.map(describePartition).join('; ') || 'none',
    ...(model.unstable && { unstable: describeInstability(model.unstable) }),
    deltaMs: model.deltaMs,
  };
}

function describeInstability({ untilMs, drop, late, lateMs }: Instability): string {
  return `until ${untilMs} ms: ${drop} lost permanently, ${late} up to ${lateMs} ms late`;
}

function describePartition({ fromMs, untilMs, groups }: Partition): string {
  return `${fromMs} to ${untilMs} ms: ${groups.map((group) => group.join(' ')).join(' | ')}`;
}
