// An exhaustive search over the behaviours of OPRF servers, against the real client's choice among them. Every
// assignment of behaviours to the peers is tried, with replies in the order of the requests and in the reverse order.
// Signatures and group arithmetic are stand-ins: `combine` names exactly the lying servers of its quorum.

import { decode } from '../../src/crypto/encoding/encoding.js';
import { OprfClient } from '../../src/protocol/bank/oprf/client.js';
import type { OprfEffect, OprfJob, OprfJobResult } from '../../src/protocol/bank/oprf/effects.js';
import {
  batchOf,
  inquiryId,
  type OprfMessageBody,
  oprfMessageCodec,
  signOprfMessage,
} from '../../src/protocol/bank/oprf/messages.js';
import type { OprfParty } from '../../src/protocol/model/oprf/oprf.js';
import type { Check, NetworkAttack, OprfNetwork } from './oprf-network.js';

/** The behaviours of a server. An `evasive` one acknowledges progress reports, but ignores requests. */
const BEHAVIOURS = ['honest', 'silent', 'refusing', 'lying', 'evasive'] as const;
type Behaviour = (typeof BEHAVIOURS)[number];

/** The number of batches that are requested one after another. */
const BATCHES = 4;

/** Yields all lists of behaviours of which at most `faulty` are not honest. */
function* assignments(length: number, faulty: number): Generator<Behaviour[]> {
  if (faulty < 0) return;
  if (length === 0) yield [];
  else
    for (const first of BEHAVIOURS)
      for (const rest of assignments(length - 1, faulty - Number(first !== 'honest'))) yield [first, ...rest];
}

/** A real client among servers that each keep to one behaviour. */
class ScriptedServers {
  readonly client: OprfClient;
  /** The servers that have been asked to evaluate. */
  readonly asked = new Set<number>();
  readonly #party: OprfParty;

  constructor(
    net: OprfNetwork,
    readonly behaviours: readonly Behaviour[],
    private readonly isReversed: boolean,
  ) {
    this.#party = { ...net.party(0), identity: { sign: () => new Uint8Array(64), verify: () => true } };
    this.client = new OprfClient(this.#party);
  }

  /** Carries out these effects and all that follow. Returns whether the client is then done. */
  run(effects: OprfEffect[]): boolean {
    while (effects.length > 0) {
      const effect = (this.isReversed ? effects.pop() : effects.shift())!;
      if (effect.type === 'job') effects.push(...this.client.finish(effect.id, this.#resultOf(effect.job)));
      if (effect.type !== 'send') continue;
      const reply = this.#replyTo(decode(oprfMessageCodec, effect.bytes).body);
      if (reply) effects.push(...this.client.receive(effect.to, signOprfMessage(this.#party, reply)));
    }
    return this.client.status.state === 'done';
  }

  #resultOf(job: OprfJob): OprfJobResult {
    if (job.type === 'evaluate') throw new Error('a client evaluates nothing');
    const { inputs } = job.batch;
    if (job.type === 'blind') return { type: 'blind', blinded: inputs };
    const culprits = job.shares
      .map(({ holder }) => holder)
      .filter((each) => this.behaviours[each] === 'lying');
    return { type: 'combine', elements: inputs, outputs: inputs, culprits };
  }

  #replyTo(body: OprfMessageBody): OprfMessageBody | null {
    // Every server reports its balance, so that the search reaches the choice among them.
    if (body.type === 'inquiry')
      return { ...body, type: 'balance', batch: inquiryId(body.batches), left: 100, paid: 0 };
    if (body.type !== 'request' && body.type !== 'progress') return null;
    if (body.type === 'request') this.asked.add(body.server);
    const behaviour = this.behaviours[body.server];
    const header = { ...body, batch: batchOf(body).batch, left: 100 };
    if (behaviour === 'silent') return null;
    if (behaviour === 'refusing') return { ...header, type: 'refusal', reason: 'busy' };
    if (body.type === 'progress') return { ...header, type: 'acknowledgement' };
    if (behaviour === 'evasive') return null;
    return { ...header, type: 'answer', evaluated: body.blinded, proof: new Uint8Array(64) };
  }
}

function checkBatches(servers: ScriptedServers, faults: number, check: Check): void {
  const { client, asked, behaviours } = servers;
  const holds = (isTrue: boolean, rule: string) => check(isTrue, true, `${rule} (${behaviours})`);
  const count = (behaviour: Behaviour) => behaviours.filter((each) => each === behaviour).length;
  const hasQuorum = count('honest') > 2 * faults;
  let timeouts = 0;
  for (let batch = 0; batch < BATCHES; batch++) {
    asked.clear();
    let isDone = servers.run(client.request(new Uint8Array(32).fill(batch)));
    const honestAsked = [...asked].filter((server) => behaviours[server] === 'honest');
    holds(honestAsked.length <= 2 * faults + 1, 'no surplus evaluation before a timeout');
    holds(asked.has(0), 'its own server is asked');
    if (!isDone) {
      timeouts++;
      isDone = servers.run(client.tick());
    }
    holds(isDone === hasQuorum, 'one timeout ends a batch if 2f + 1 servers are honest');
    holds(
      client.status.faulty.every((server) => behaviours[server] === 'lying'),
      'only lying servers are accused',
    );
    if (!isDone) return;
  }
  if (count('evasive') === 0)
    holds(timeouts <= Math.min(1, count('silent')), 'only silence costs a timeout, once');
}

/** Searches all behaviours of three peers, and those of six peers of which at most two are faulty. */
export const searchChoices: NetworkAttack = ({ network, check }) => {
  for (const { faults, faulty } of [
    { faults: 1, faulty: 3 },
    { faults: 2, faulty: 2 },
  ]) {
    const net = network({ faults });
    for (const peers of assignments(3 * faults, faulty))
      for (const isReversed of [false, true])
        checkBatches(new ScriptedServers(net, ['honest', ...peers], isReversed), faults, check);
  }
};
