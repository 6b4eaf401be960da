// Servers and one client of tags on a network that reorders. The key is dealt here, so that every tag can be held to it.

import { loadBls } from '../../../src/crypto/bls/bls-load.js';
import { joinBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode } from '../../../src/crypto/encoding/encoding.js';
import { encodeScalar, ORDER, scalarFromUniform, unpack } from '../../../src/crypto/oprf/ristretto.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { tagOf, witnessOf } from '../../../src/crypto/oprf/voprf.js';
import { defineSchema } from '../../../src/data/schema/schema-json.js';
import { Manifest, manifestDigest } from '../../../src/protocol/config/manifest.js';
import { createConsortium } from '../../../src/protocol/local/consortium.js';
import { Random } from '../../../src/protocol/local/random.js';
import { OprfClient } from '../../../src/protocol/oprf/client.js';
import { runOprfJob } from '../../../src/protocol/oprf/effects.js';
import { isOprfRequest, oprfMessageCodec, signOprfMessage } from '../../../src/protocol/oprf/messages.js';
import { OprfServer } from '../../../src/protocol/oprf/server.js';
import { defaultSuite } from '../../../src/protocol/signing/suite.js';

const suite = defaultSuite(await loadBls(), await loadRistretto());
export const group = suite.ristretto;
const fields = { account: { type: 'integer' }, balance: { type: 'integer' } };
const schema = defineSchema({ name: 'a', version: 1, absence: 'abstain', key: ['account'], fields });
const draw = (name) => scalarFromUniform(new Random(1).fork(name).bytes(64));
const made = new Map();
const once = (name, make) => made.get(name) ?? made.set(name, make()).get(name);

function createManifest({
  faults = 1,
  budget = 100,
  allowance = 0,
  period = DAY,
  version = 1,
  sharing = 0,
  isReversed = false,
}) {
  const ids = Array.from({ length: 3 * faults + 1 }, (_, i) => `bank-${i}`);
  const open = once(faults, () =>
    createConsortium({ name: 'tags', ids, faults, schema, suite, random: new Random(1) }),
  );
  const ordered = (list) => (isReversed ? list.toReversed() : list);
  const key = draw(`key ${version}`);
  const polynomial = [key, ...Array.from({ length: 2 * faults }, (_, i) => draw(`${sharing} ${i}`))];
  const guessing = { version, budget, allowance, period, commitments: polynomial.map(group.multiplyBase) };
  const { parameters, banks } = open.manifest;
  const body = {
    name: 'tags',
    faults,
    schema,
    parameters,
    dryRun: true,
    banks: ordered(banks),
    oprf: guessing,
  };
  const secrets = ordered(open.secrets);
  const signatures = secrets.map((each) => suite.identity.sign(each.identity, manifestDigest(body)));
  const shares = ids.map((_, i) =>
    polynomial.reduceRight((sum, each) => (sum * BigInt(i + 1) + each) % ORDER),
  );
  return { manifest: Manifest.assemble(body, signatures, suite), secrets, key, shares };
}

/** The default period, in seconds. */
export const DAY = 86_400;
/** Noon, in milliseconds, so many days after the day on which a world begins. */
export const noon = (days) => 1000 * DAY * (5.5 + days);
/** The end of that day, in seconds. */
export const endOf = (days) => DAY * (6 + days);

/** Bank 0 is the client. `lies` has for each liar what it makes of its honest reply: another, or null. */
export class World {
  lies = new Map();
  /** The share of messages that are lost. */
  loss = 0;
  tags = new Map();
  /** All effects so far. */
  effects = [];
  disks = [];
  servers = [];
  #pending = [];
  #sequence = 0;

  constructor(seed, want, terms) {
    Object.assign(
      this,
      { want, random: new Random(seed) },
      once(JSON.stringify(terms), () => createManifest(terms)),
    );
    for (const bank of this.shares.keys()) this.restart(bank);
    this.restartClient();
  }

  party(bank) {
    return {
      manifest: this.manifest,
      bank,
      secrets: this.secrets[bank],
      identity: suite.identity,
      now: noon(0),
    };
  }

  restart(bank, options = {}) {
    const share = encodeScalar(this.shares[bank]);
    this.servers[bank] = new OprfServer({
      ...this.party(bank),
      share,
      counts: this.disks[bank] ?? 'new',
      ...options,
    });
  }

  restartClient() {
    this.client = new OprfClient({ ...this.party(0), batchSize: 3 });
  }

  digests(count) {
    return this.random.bytes(32 * count);
  }

  elements(count) {
    return joinBytes(Array.from({ length: count }, () => group.fromUniform(this.random.bytes(64))));
  }

  of(type) {
    return this.effects.filter((effect) => effect.type === type);
  }

  read(bytes) {
    return decode(oprfMessageCodec, bytes).body;
  }

  /** A request of bank 0 to bank 1, but for `changes`. */
  request(blinded, changes = {}, signer = changes.client ?? 0) {
    const heading = { client: 0, server: 1, periodEnd: endOf(0), version: this.manifest.oprf.version };
    return signOprfMessage(this.party(signer), {
      type: 'request',
      ...heading,
      sequence: ++this.#sequence,
      blinded,
      ...changes,
    });
  }

  /** What bank 1 makes of a message: how many elements it evaluates, or why none. */
  serve(bytes, from = 0) {
    const effects = this.servers[1].receive(from, bytes);
    for (const effect of effects) {
      if (effect.type === 'persist') this.disks[1] = effect.counts;
      if (effect.type === 'job')
        effects.push(...this.servers[1].finish(effect.id, runOprfJob(group, effect.job)));
    }
    this.effects.push(...effects);
    const last = effects.at(-1);
    const reply = last.type === 'send' ? this.read(last.bytes) : last;
    return reply.reason ?? reply.evaluated.length / 32;
  }

  buy(count, changes = {}) {
    return this.serve(this.request(this.elements(count), changes), changes.client);
  }

  /** Carries out effects of the client, and all that follows, in a random order; then as many ticks. */
  run(effects, ticks = 0) {
    this.#carry(0, this.client, effects);
    for (let steps = 0; this.#pending.length > 0; steps++) {
      if (steps === 1000) return this.want(steps, 'fewer', 'steps without a tick');
      this.#pending.splice(this.random.bytes(1)[0] % this.#pending.length, 1)[0]();
    }
    if (ticks > 0 && this.client.status.state === 'asking') this.run(this.client.tick(), ticks - 1);
  }

  #carry(bank, machine, effects) {
    this.effects.push(...effects);
    for (const effect of effects) {
      if (effect.type === 'persist') this.disks[bank] = effect.counts;
      if (effect.type === 'send') this.#send(bank, effect);
      if (effect.type === 'outputs') this.#judge(effect);
      if (effect.type === 'evidence') this.want(this.lies.has(effect.server), true, 'the accused has lied');
      if (effect.type === 'job')
        this.#pending.push(() =>
          this.#carry(
            bank,
            machine,
            machine.finish(effect.id, runOprfJob(group, structuredClone(effect.job))),
          ),
        );
    }
  }

  #send(from, { to, bytes }) {
    const isRequest = isOprfRequest(bytes);
    const lie = isRequest ? undefined : this.lies.get(from)?.(this.read(bytes));
    if (lie === null || this.random.bytes(1)[0] < 256 * this.loss) return;
    const sent = lie ? signOprfMessage(this.party(from), lie) : bytes;
    const machine = isRequest ? this.servers[to] : this.client;
    this.#pending.push(() => this.#carry(to, machine, machine.receive(from, sent)));
  }

  #judge({ inputs, elements: witnesses, outputs: tags }) {
    for (const [i, input] of unpack(inputs).entries()) {
      const witness = witnessOf(group, this.key, input);
      const isRight = `${unpack(witnesses)[i]} ${unpack(tags)[i]}` === `${witness} ${tagOf(input, witness)}`;
      this.want(isRight, true, "a tag is the key's");
      this.want(this.tags.has(toHex(input)), false, 'a tag comes twice');
      this.tags.set(toHex(input), witness);
    }
  }
}
