// Servers and one client of tags on a network that reorders. The key is dealt here, so that every tag can be held to it.

const MODULES = [
  ...['encoding/bytes', 'encoding/encoding', 'encoding/error', 'bls/bls-load'].map(
    (name) => `crypto/${name}`,
  ),
  ...['ristretto', 'ristretto-load', 'voprf', 'proof', 'threshold'].map((name) => `crypto/oprf/${name}`),
  ...['client', 'server', 'messages', 'jobs', 'evidence', 'transcript'].map(
    (name) => `protocol/oprf/${name}`,
  ),
  'data/schema/schema-json',
  'protocol/config/manifest',
  'protocol/signing/default-suite',
  'protocol/local/consortium',
  'protocol/local/random',
];

/** What attacks need of the sources that `load` imports. */
export async function libraryOf(load) {
  const lib = Object.assign({}, ...(await Promise.all(MODULES.map(load))));
  const suite = lib.defaultSuite(await lib.loadBls(), await lib.loadRistretto());
  const group = suite.ristretto;
  const fields = { account: { type: 'integer' }, balance: { type: 'integer' } };
  const schema = lib.defineSchema({ name: 'a', version: 1, absence: 'abstain', key: ['account'], fields });
  const draw = (name) => lib.scalarFromUniform(new lib.Random(1).fork(name).bytes(64));
  const made = new Map();
  const once = (name, make) => made.get(name) ?? made.set(name, make()).get(name);

  function found({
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
      lib.createConsortium({ name: 'tags', ids, faults, schema, suite, random: new lib.Random(1) }),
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
      rehearsal: true,
      banks: ordered(banks),
      guessing,
    };
    const secrets = ordered(open.secrets);
    const signatures = secrets.map((each) => suite.identity.sign(each.identity, lib.manifestDigest(body)));
    const shares = ids.map((_, i) =>
      polynomial.reduceRight((sum, each) => (sum * BigInt(i + 1) + each) % lib.ORDER),
    );
    return { manifest: lib.Manifest.assemble(body, signatures, suite), secrets, key, shares };
  }
  return { ...lib, suite, group, found: (terms) => once(JSON.stringify(terms), () => found(terms)) };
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

  constructor(lib, seed, want, terms) {
    Object.assign(this, { lib, want, random: new lib.Random(seed) }, lib.found(terms));
    for (const bank of this.shares.keys()) this.restart(bank);
    this.restartClient();
  }

  party(bank) {
    return {
      manifest: this.manifest,
      bank,
      secrets: this.secrets[bank],
      identity: this.lib.suite.identity,
      now: noon(0),
    };
  }

  restart(bank, options = {}) {
    const share = this.lib.encodeScalar(this.shares[bank]);
    this.servers[bank] = new this.lib.TagServer({
      ...this.party(bank),
      share,
      counts: this.disks[bank] ?? 'new',
      ...options,
    });
  }

  restartClient() {
    this.client = new this.lib.TagClient({ ...this.party(0), batchSize: 3 });
  }

  digests(count) {
    return this.random.bytes(32 * count);
  }

  elements(count) {
    return this.lib.joinBytes(
      Array.from({ length: count }, () => this.lib.group.fromUniform(this.random.bytes(64))),
    );
  }

  of(type) {
    return this.effects.filter((effect) => effect.type === type);
  }

  read(bytes) {
    return this.lib.decode(this.lib.tagMessageCodec, bytes).body;
  }

  /** A request of bank 0 to bank 1, but for `changes`. */
  request(blinded, changes = {}, signer = changes.client ?? 0) {
    const heading = { client: 0, server: 1, periodEnd: endOf(0), version: this.manifest.guessing.version };
    return this.lib.signTagMessage(this.party(signer), {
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
        effects.push(...this.servers[1].finish(effect.id, this.lib.runTagJob(this.lib.group, effect.job)));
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
    const { lib } = this;
    this.effects.push(...effects);
    for (const effect of effects) {
      if (effect.type === 'persist') this.disks[bank] = effect.counts;
      if (effect.type === 'send') this.#send(bank, effect);
      if (effect.type === 'tags') this.#judge(effect);
      if (effect.type === 'evidence') this.want(this.lies.has(effect.server), true, 'the accused has lied');
      if (effect.type === 'job')
        this.#pending.push(() =>
          this.#carry(
            bank,
            machine,
            machine.finish(effect.id, lib.runTagJob(lib.group, structuredClone(effect.job))),
          ),
        );
    }
  }

  #send(from, { to, bytes }) {
    const isRequest = this.lib.isTagRequest(bytes);
    const lie = isRequest ? undefined : this.lies.get(from)?.(this.read(bytes));
    if (lie === null || this.random.bytes(1)[0] < 256 * this.loss) return;
    const sent = lie ? this.lib.signTagMessage(this.party(from), lie) : bytes;
    const machine = isRequest ? this.servers[to] : this.client;
    this.#pending.push(() => this.#carry(to, machine, machine.receive(from, sent)));
  }

  #judge({ inputs, witnesses, tags }) {
    const { unpack, witnessOf, tagOf, toHex, group } = this.lib;
    for (const [i, input] of unpack(inputs).entries()) {
      const witness = witnessOf(group, this.key, input);
      const isRight = `${unpack(witnesses)[i]} ${unpack(tags)[i]}` === `${witness} ${tagOf(input, witness)}`;
      this.want(isRight, true, "a tag is the key's");
      this.want(this.tags.has(toHex(input)), false, 'a tag comes twice');
      this.tags.set(toHex(input), witness);
    }
  }
}
