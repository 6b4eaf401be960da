// The network between the nodes. Every connection goes through a relay in this process, which delays and
// counts its bytes. With namespaces, loss and partitions are packets that the kernel drops, so real TCP
// reacts to them. On loopback the relay imitates both by holding bytes back.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

/** Runs a command line whose arguments contain no spaces. */
export function system(line, input) {
  const [command, ...args] = line.split(' ');
  return execFileSync(command, args, { input });
}

/** Linux's minimum retransmission timeout. */
const RETRANSMIT_MS = 200;
/** The number of bytes in flight in one direction above which the relay stops reading. */
const WINDOW = 1 << 22;

export class Network {
  /** The TCP payload so far, summed over all connections and both directions. */
  bytes = 0;
  #conditions = {};
  #closers = new Set();
  #ports = new Set();

  constructor(banks, namespaces, random) {
    this.banks = [...Array(banks).keys()];
    this.namespaces = namespaces;
    this.random = random;
  }

  /**
   * Starts the relays. Returns each bank's host and ports, and the addresses at which it reaches its peers.
   */
  async open() {
    const places = [];
    for (const bank of this.banks) {
      if (this.namespaces) this.#createNamespace(bank);
      places.push({
        host: this.#address(bank, 2),
        port: await this.#freePort(),
        http: await this.#freePort(),
        peers: [],
      });
    }
    for (const from of this.banks)
      for (const to of this.banks)
        if (to !== from) places[from].peers[to] = await this.#relay(from, to, places[to]);
    return places;
  }

  /** Returns the prefix that runs a command in a bank's namespace. */
  at(bank) {
    return this.namespaces ? ['ip', 'netns', 'exec', `bank-${bank}`] : [];
  }

  /**
   * Changes some of `latencyMs`, `loss`, `partitions` and `unstable`. They mean the same as in a campaign
   * scenario.
   */
  set(change) {
    const before = this.banks.map((bank) => this.#rules(bank));
    Object.assign(this.#conditions, change);
    for (const bank of this.namespaces ? this.banks : [])
      if (this.#rules(bank) !== before[bank])
        system(`${this.at(bank).join(' ')} nft -f -`, this.#rules(bank));
  }

  /** Cuts one bank off from all others. Null heals the partition. */
  isolate(bank) {
    this.set({
      partitions: bank === null ? [] : [{ groups: [[bank], this.banks.filter((each) => each !== bank)] }],
    });
  }

  close() {
    this.#conditions = {};
    for (const close of this.#closers) close();
  }

  /**
   * Returns an address in a bank's subnet. Host 2 is the bank, and host 1 is the relay through which others
   * reach it.
   */
  #address(bank, host) {
    return this.namespaces ? `10.77.${bank}.${host}` : '127.0.0.1';
  }

  #createNamespace(bank) {
    const [name, relay] = [`bank-${bank}`, this.#address(bank, 1)];
    system(
      'ip -batch -',
      `netns add ${name}
      link add name ${name} type veth peer name eth0 netns ${name}
      address add ${relay}/24 dev ${name}
      link set ${name} up\n`,
    );
    system(
      `ip -n ${name} -batch -`,
      `link set lo up
      address add ${this.#address(bank, 2)}/24 dev eth0
      link set eth0 up
      route add default via ${relay}\n`,
    );
  }

  #isCut(a, b) {
    return (this.#conditions.partitions ?? []).some(({ groups }) => {
      const [first, second] = [a, b].map((bank) => groups.findIndex((group) => group.includes(bank)));
      return first >= 0 && second >= 0 && first !== second;
    });
  }

  #rules(bank) {
    const cut = this.banks.filter((other) => this.#isCut(bank, other));
    const drop = (side) => cut.map((other) => `ip ${side} ${this.#address(other, 1)} drop;`).join(' ');
    const loss = Math.round(1000 * (this.#conditions.loss ?? 0));
    return `flush ruleset
      table ip conditions {
        chain arriving { type filter hook input priority 0; ${drop('saddr')} iifname eth0 numgen random mod 1000 < ${loss} drop; }
        chain leaving { type filter hook output priority 0; ${drop('daddr')} }
      }\n`;
  }

  /** Finds a free port below the ephemeral range, so that it is still free when a node restarts. */
  async #freePort() {
    for (;;) {
      const port = 10_000 + Math.floor(20_000 * Math.random());
      if (this.#ports.has(port)) continue;
      this.#ports.add(port);
      const server = createServer().listen(port, '127.0.0.1');
      try {
        await once(server, 'listening');
        await once(server.close(), 'close');
        return port;
      } catch (error) {
        if (error.code !== 'EADDRINUSE') throw error;
      }
    }
  }

  async #relay(from, to, { host, port }) {
    const server = createServer({ noDelay: true }, (near) => {
      const far = connect({ host, port, localAddress: this.#address(from, 1), noDelay: true });
      this.#forward(near, far, from, to);
      this.#forward(far, near, from, to);
    });
    this.#closers.add(() => server.close());
    await once(server.listen(0, this.#address(to, 1)), 'listening');
    return `${server.address().address}:${server.address().port}`;
  }

  #forward(source, sink, a, b) {
    let queue = Promise.resolve();
    let held = 0;
    const later = (delay, action) => {
      const due = performance.now() + delay;
      queue = queue.then(async () => {
        if (due > performance.now()) await sleep(due - performance.now());
        while (!this.namespaces && this.#isCut(a, b)) await sleep(50);
        action();
      });
    };
    const close = () => source.destroy();
    this.#closers.add(close);
    source.on('error', close).on('close', () => {
      this.#closers.delete(close);
      later(0, () => sink.destroySoon());
    });
    source.on('data', (chunk) => {
      const { latencyMs = 0, loss = 0, unstable } = this.#conditions;
      this.bytes += chunk.length;
      if (unstable && this.random.chance(unstable.drop)) return close();
      let delay =
        latencyMs +
        (unstable && this.random.chance(unstable.late) ? this.random.next() * unstable.lateMs : 0);
      while (!this.namespaces && this.random.chance(loss)) delay += RETRANSMIT_MS;
      held += chunk.length;
      if (held > WINDOW) source.pause();
      later(delay, () =>
        sink.write(chunk, () => {
          held -= chunk.length;
          if (held <= WINDOW) source.resume();
        }),
      );
    });
  }
}
