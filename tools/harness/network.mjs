// The network between the nodes. Every connection goes through a relay in this process, which delays and
// counts its bytes. With namespaces, loss and partitions are packets that the kernel drops, so real TCP
// reacts to them. On loopback the relay imitates both by holding bytes back. A direct network has no relays:
// the kernel routes between the namespaces, so each connection has a node at both ends.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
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

/** The ends of each cable. With fixed neighbours and no IPv6 address, the interfaces carry nothing but TCP. */
const RELAY_MAC = '02:00:00:00:00:01';
const BANK_MAC = '02:00:00:00:00:02';

export class Network {
  /** The TCP payload so far, summed over all connections and both directions. */
  bytes = 0;
  #conditions = {};
  #closers = new Set();
  #ports = new Set();

  /** @param kind `namespaces` and `isDirect`, which needs them */
  constructor(banks, { namespaces, isDirect }, random) {
    this.banks = [...Array(banks).keys()];
    this.namespaces = namespaces;
    this.isDirect = isDirect;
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
    if (this.isDirect) writeFileSync('/proc/sys/net/ipv4/ip_forward', '1');
    for (const from of this.banks) {
      for (const to of this.banks.filter((bank) => bank !== from)) {
        const { host, port } = places[to];
        places[from].peers[to] = this.isDirect ? `${host}:${port}` : await this.#relay(from, to, places[to]);
      }
    }
    return places;
  }

  /** Returns the prefix that runs a command in a bank's namespace. */
  at(bank) {
    return this.namespaces ? ['ip', 'netns', 'exec', `bank-${bank}`] : [];
  }

  /**
   * Changes some of `latencyMs`, `loss` and `partitions`. They mean the same as in a campaign
   * scenario.
   */
  set(change) {
    const before = this.banks.map((bank) => this.#rules(bank));
    Object.assign(this.#conditions, change);
    for (const bank of this.namespaces ? this.banks : [])
      if (this.#rules(bank) !== before[bank])
        system(`${this.at(bank).join(' ')} nft -f -`, this.#rules(bank));
    if (this.isDirect) system('nft -f -', this.#firewall());
  }

  /** Cuts one bank off from all others. Null heals the partition. */
  isolate(bank) {
    this.set({
      partitions: bank === null ? [] : [{ groups: [[bank], this.banks.filter((each) => each !== bank)] }],
    });
  }

  /** Makes the firewall drop the packets of a bank's present connections, and returns their number. */
  forgetConnections(bank) {
    const lines = String(system(`${this.at(bank).join(' ')} ss -Htn state established`)).split('\n');
    const ends = lines.map((line) => line.match(/(?<=10\.77\.\d+\.2:)\d+/g)).filter(Boolean);
    this.set({ forgotten: { bank, ends } });
    return ends.length;
  }

  /** Makes the firewall drop a bank's packets above a size, and tell nobody. Null lifts the limit. */
  dropLargePackets(bank, bytes) {
    this.set({ largest: bytes === null ? undefined : { bank, bytes } });
  }

  /** Returns the packets that the banks' interfaces have sent, and their bytes with all headers. */
  interfaceTraffic() {
    const total = { bytes: 0, packets: 0 };
    for (const bank of this.banks) {
      const [{ stats64 }] = JSON.parse(system(`ip -n bank-${bank} -j -s link show eth0`));
      total.bytes += stats64.tx.bytes;
      total.packets += stats64.tx.packets;
    }
    return total;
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
      link add name ${name} address ${RELAY_MAC} type veth peer name eth0 address ${BANK_MAC} netns ${name}
      address add ${relay}/24 dev ${name}
      link set ${name} addrgenmode none
      link set ${name} up
      neighbour add ${this.#address(bank, 2)} lladdr ${BANK_MAC} dev ${name}\n`,
    );
    system(
      `ip -n ${name} -batch -`,
      `link set lo up
      address add ${this.#address(bank, 2)}/24 dev eth0
      link set eth0 addrgenmode none
      link set eth0 up
      neighbour add ${relay} lladdr ${RELAY_MAC} dev eth0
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
    const peerHost = this.isDirect ? 2 : 1;
    const drop = (side) => cut.map((other) => `ip ${side} ${this.#address(other, peerHost)} drop;`).join(' ');
    const loss = Math.round(1000 * (this.#conditions.loss ?? 0));
    return `flush ruleset
      table ip conditions {
        chain arriving { type filter hook input priority 0; ${drop('saddr')} iifname eth0 numgen random mod 1000 < ${loss} drop; }
        chain leaving { type filter hook output priority 0; ${drop('daddr')} }
      }\n`;
  }

  /** Returns the rules of the firewall between the banks. Unlike a local rule, it gives a sender no error. */
  #firewall() {
    const { forgotten, largest } = this.#conditions;
    const rules = [];
    for (const [own, far] of forgotten?.ends ?? []) {
      const host = this.#address(forgotten.bank, 2);
      rules.push(`ip saddr ${host} tcp sport ${own} tcp dport ${far} drop;`);
      rules.push(`ip daddr ${host} tcp dport ${own} tcp sport ${far} drop;`);
    }
    for (const side of largest ? ['saddr', 'daddr'] : []) {
      rules.push(`ip ${side} ${this.#address(largest.bank, 2)} meta length > ${largest.bytes} drop;`);
    }
    return `flush ruleset
      table ip firewall { chain passing { type filter hook forward priority 0; ${rules.join(' ')} }; }\n`;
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
      const { latencyMs = 0, loss = 0 } = this.#conditions;
      this.bytes += chunk.length;
      let delay = latencyMs;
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
