// OPRF servers and one client on a network that reorders messages. The test knows the whole key, and checks every output against it.

import { Manifest, manifestDigest } from '../../src/consortium/manifest/manifest.js';
import { DAY_MS } from '../../src/consortium/manifest/oprf-terms.js';
import { PROTOCOL_VERSION } from '../../src/consortium/manifest/protocol-version.js';
import { defaultSuite } from '../../src/consortium/signing/suite.js';
import { loadBls } from '../../src/crypto/bls/load.js';
import { joinBytes, toHex } from '../../src/crypto/encoding/bytes.js';
import { decode } from '../../src/crypto/encoding/encoding.js';
import type { BankSecrets } from '../../src/crypto/keys/keys.js';
import { encodeScalar, ORDER, scalarFromUniform, unpack } from '../../src/crypto/oprf/ristretto.js';
import { loadRistretto } from '../../src/crypto/oprf/ristretto-load.js';
import { oprfElementOf, oprfOutputOf } from '../../src/crypto/oprf/voprf.js';
import { defineSchema } from '../../src/data/definition/schema-json.js';
import { OprfClient } from '../../src/protocol/bank/oprf/client.js';
import type { OprfEffect } from '../../src/protocol/bank/oprf/effects.js';
import { runOprfJob } from '../../src/protocol/bank/oprf/effects.js';
import type { OprfMessageBody, OprfRequest } from '../../src/protocol/bank/oprf/messages.js';
import { isOprfRequest, oprfMessageCodec, signOprfMessage } from '../../src/protocol/bank/oprf/messages.js';
import type { OprfServerOptions } from '../../src/protocol/bank/oprf/server.js';
import { OprfServer } from '../../src/protocol/bank/oprf/server.js';
import { createConsortium } from '../../src/virtual/consortium.js';
import { Random } from '../../src/virtual/random.js';

const suite = defaultSuite(await loadBls(), await loadRistretto());
export const group = suite.ristretto!;
const fields = { account: { type: 'integer' }, balance: { type: 'integer' } } as const;
const schema = defineSchema({ name: 'a', version: 1, absence: 'abstain', key: ['account'], fields });
const draw = (name: string) => scalarFromUniform(new Random(1).fork(name).bytes(64));
const cache = new Map<string | number, unknown>();
const once = <T>(name: string | number, create: () => T): T =>
  (cache.get(name) ?? cache.set(name, create()).get(name)) as T;

/** Records a violation, labelled `what`, unless the two values are deeply equal. */
export type Check = (actual: unknown, expected: unknown, what: string) => void;

/** The parameters of a network's manifest. */
export interface NetworkTerms {
  /** The allowance of every bank; 25 by default. */
  readonly allowance?: number;
  readonly version?: number;
  readonly faults?: number;
  /** Selects one of several sharings of the same key. */
  readonly sharing?: number;
  /** Lists the banks in reverse order. */
  readonly isReversed?: boolean;
}

/** An attack, given the tools with which it builds networks and checks them. */
export type NetworkAttack = (tools: {
  readonly seed: number;
  readonly check: Check;
  /** Returns the code of the error that the action throws, or `accepted`. */
  readonly refusal: (action: () => unknown) => string;
  readonly network: (terms?: NetworkTerms) => OprfNetwork;
}) => void;

/** Returns the reply that a Byzantine server sends instead of the honest one; null drops it, undefined keeps it. */
export type Tamper = (reply: OprfReply) => OprfMessageBody | null | undefined;

export type OprfReply = Exclude<OprfMessageBody, { readonly type: 'request' | 'progress' | 'inquiry' }>;
type EffectOf<T> = Extract<OprfEffect, { readonly type: T }>;

function createManifest({
  faults = 1,
  allowance = 25,
  version = 1,
  sharing = 0,
  isReversed = false,
}: NetworkTerms) {
  const ids = Array.from({ length: 3 * faults + 1 }, (_, i) => `bank-${i}`);
  const consortium = once(faults, () =>
    createConsortium({ name: 'oprf', ids, faults, schema, suite, random: new Random(1) }),
  );
  const ordered = <T>(list: readonly T[]) => (isReversed ? list.toReversed() : list);
  const key = draw(`key ${version}`);
  const polynomial = [key, ...Array.from({ length: 2 * faults }, (_, i) => draw(`${sharing} ${i}`))];
  const oprf = {
    version,
    allowances: ids.map(() => allowance),
    commitments: polynomial.map(group.multiplyBase),
  };
  const { body: terms, banks } = consortium.manifest;
  const body = {
    ...terms,
    protocol: PROTOCOL_VERSION,
    name: 'oprf',
    faults,
    schema,
    banks: ordered(banks),
    oprf,
  };
  const secrets = ordered(consortium.secrets);
  const signatures = secrets.map((each) => suite.identity.sign(each.identity, manifestDigest(body)));
  const shares = ids.map((_, i) =>
    polynomial.reduceRight((sum, each) => (sum * BigInt(i + 1) + each) % ORDER),
  );
  return { manifest: Manifest.assemble(body, signatures, suite), secrets, key, shares };
}

/** Splits concatenated values of 32 bytes. */
export const split = (packed: Uint8Array) => unpack(packed, 'packed');

/** Returns noon, in milliseconds, this many days after the day on which a network starts. */
export const noon = (days: number) => DAY_MS * (5.5 + days);

/** A consortium in which every bank is a server, and bank 0 is also the client. */
export class OprfNetwork {
  readonly manifest: Manifest;
  readonly shares: readonly bigint[];
  /** The Byzantine servers, by index. */
  readonly tamper = new Map<number, Tamper>();
  /** The share of messages that are lost. */
  loss = 0;
  /** The OPRF elements that the client has obtained, by input in hexadecimal. */
  readonly elementsByInput = new Map<string, Uint8Array>();
  /** All effects so far. */
  readonly effects: OprfEffect[] = [];
  /** The budget counts that each server last persisted. */
  readonly disks: Uint8Array[] = [];
  readonly servers: OprfServer[] = [];
  client!: OprfClient;
  readonly #secrets: readonly BankSecrets[];
  readonly #key: bigint;
  readonly #random: Random;
  readonly #check: Check;
  readonly #pending: (() => void)[] = [];
  #sequence = 0;

  constructor(seed: number, check: Check, terms: NetworkTerms) {
    const { manifest, secrets, key, shares } = once(JSON.stringify(terms), () => createManifest(terms));
    this.manifest = manifest;
    this.shares = shares;
    this.#secrets = secrets;
    this.#key = key;
    this.#random = new Random(seed);
    this.#check = check;
    for (const bank of this.shares.keys()) this.restart(bank);
    this.restartClient();
  }

  party(bank: number) {
    return {
      manifest: this.manifest,
      bank,
      secrets: this.#secrets[bank]!,
      identity: suite.identity,
      now: noon(0),
    };
  }

  restart(bank: number, options: Partial<OprfServerOptions> = {}) {
    const share = encodeScalar(this.shares[bank]!);
    this.servers[bank] = new OprfServer({
      ...this.party(bank),
      share,
      counts: this.disks[bank] ?? null,
      ...options,
    });
  }

  restartClient() {
    this.client = new OprfClient({ ...this.party(0), batchSize: 3 });
  }

  digests(count: number) {
    return this.#random.bytes(32 * count);
  }

  elements(count: number) {
    return joinBytes(Array.from({ length: count }, () => group.fromUniform(this.#random.bytes(64))));
  }

  of<T extends OprfEffect['type']>(type: T) {
    return this.effects.filter((effect): effect is EffectOf<T> => effect.type === type);
  }

  /** Returns the bytes of the last message sent. */
  lastSent() {
    return this.of('send').at(-1)!.bytes;
  }

  read(bytes: Uint8Array) {
    return decode(oprfMessageCodec, bytes).body as OprfReply;
  }

  /** Signs a request, by default from bank 0 to bank 1. */
  request(blinded: Uint8Array, changes: Partial<OprfRequest> = {}, signer = changes.client ?? 0) {
    const header = { client: 0, server: 1, version: this.manifest.oprf!.version };
    return signOprfMessage(this.party(signer), {
      type: 'request',
      ...header,
      sequence: ++this.#sequence,
      blinded,
      ...changes,
    });
  }

  /** Delivers a message to bank 1. Returns the number of elements that it evaluates, or its reason for evaluating none. */
  serve(bytes: Uint8Array, from = 0) {
    const effects = [...this.servers[1]!.receive(from, bytes)];
    for (const effect of effects) {
      if (effect.type === 'persist') this.disks[1] = effect.counts;
      if (effect.type === 'job')
        effects.push(...this.servers[1]!.finish(effect.id, runOprfJob(group, effect.job)));
    }
    this.effects.push(...effects);
    const last = effects.at(-1)!;
    const reply = last.type === 'send' ? this.read(last.bytes) : last;
    return reply.type === 'answer' ? reply.evaluated.length / 32 : (reply as { reason: string }).reason;
  }

  /** Asks bank 1 to evaluate random elements. */
  evaluate(count: number, changes: Partial<OprfRequest> = {}) {
    return this.serve(this.request(this.elements(count), changes), changes.client);
  }

  /** Executes the client's effects and all that follow from them, in a random order. Then does the same for up to `ticks` ticks. */
  run(effects: readonly OprfEffect[], ticks = 0): void {
    this.#execute(0, this.client, effects);
    for (let steps = 0; this.#pending.length > 0; steps++) {
      if (steps === 1000) {
        this.#check(steps, 'fewer', 'steps without a tick');
        return;
      }
      this.#pending.splice(this.#random.bytes(1)[0]! % this.#pending.length, 1)[0]!();
    }
    if (ticks > 0 && this.client.status.state !== 'done') this.run(this.client.tick(), ticks - 1);
  }

  /** Executes a server's effects and all that follow from them. */
  runServer(bank: number, effects: readonly OprfEffect[]): void {
    this.#execute(bank, this.servers[bank]!, effects);
    this.run([]);
  }

  #execute(bank: number, machine: OprfClient | OprfServer, effects: readonly OprfEffect[]): void {
    this.effects.push(...effects);
    for (const effect of effects) {
      if (effect.type === 'persist') this.disks[bank] = effect.counts;
      if (effect.type === 'send') this.#send(bank, effect);
      if (effect.type === 'outputs') this.#checkOutputs(effect);
      if (effect.type === 'wrong-answer')
        this.#check(this.tamper.has(effect.server), true, 'the accused server is Byzantine');
      if (effect.type === 'job')
        this.#pending.push(() =>
          this.#execute(
            bank,
            machine,
            machine.finish(effect.id, runOprfJob(group, structuredClone(effect.job))),
          ),
        );
    }
  }

  #send(from: number, { to, bytes }: EffectOf<'send'>) {
    const isRequest = isOprfRequest(bytes);
    const change = isRequest ? undefined : this.tamper.get(from)?.(this.read(bytes));
    if (change === null || this.#random.bytes(1)[0]! < 256 * this.loss) return;
    const sent = change ? signOprfMessage(this.party(from), change) : bytes;
    const machine = isRequest ? this.servers[to]! : this.client;
    this.#pending.push(() => this.#execute(to, machine, machine.receive(from, sent)));
  }

  #checkOutputs({ inputs, elements, outputs }: EffectOf<'outputs'>) {
    for (const [i, input] of split(inputs).entries()) {
      const element = oprfElementOf(group, this.#key, input);
      const isRight =
        `${split(elements)[i]} ${split(outputs)[i]}` === `${element} ${oprfOutputOf(input, element)}`;
      this.#check(isRight, true, 'an output is correct');
      this.#check(this.elementsByInput.has(toHex(input)), false, 'an output comes twice');
      this.elementsByInput.set(toHex(input), element);
    }
  }
}
