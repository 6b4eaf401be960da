import type { Suite } from '../consortium/signing/suite.js';
import { OprfElementCache } from '../data/oprf/element-cache.js';
import type { Dataset } from '../data/records/dataset.js';
import type { HostedStep } from '../host/host.js';
import type { Consortium } from '../protocol/local/consortium.js';
import type { OprfRecord } from '../protocol/local/epoch-record.js';
import { OprfClient } from '../protocol/oprf/client.js';
import type { OprfEffect } from '../protocol/oprf/effects.js';
import { runOprfJob } from '../protocol/oprf/effects.js';
import { isOprfRequest } from '../protocol/oprf/messages.js';
import { oprfTermsOf } from '../protocol/oprf/oprf.js';
import { OprfServer } from '../protocol/oprf/server.js';
import { volatileHost } from './volatile-host.js';

/** The bytes of an OPRF input, of an OPRF element and of an OPRF output. */
const ITEM_BYTES = 32;

/**
 * Obtains the OPRF outputs of all datasets by running every bank's OPRF client against every bank's server. A full bucket pays
 * for a whole dataset at the proposed allowance.
 *
 * @param host.pause is awaited between two steps; `host.onMessages` is told the number of messages so far, from 0
 * @returns the datasets with their OPRF outputs, and what the evaluation cost
 */
export async function evaluateLocally(
  consortium: Consortium,
  suite: Suite,
  datasets: readonly Dataset[],
  host: { readonly pause: () => Promise<void>; readonly onMessages: (count: number) => void },
): Promise<{ readonly datasets: Dataset[]; readonly oprf: OprfRecord }> {
  host.onMessages(0);
  const terms = oprfTermsOf(consortium.manifest);
  const caches = datasets.map(() => new OprfElementCache(terms.commitments[0]!));
  const volume = { messages: 0, bytes: 0 };
  const wanted = datasets.map((dataset, bank) => caches[bank]!.missing(dataset).digests);
  const asked = wanted.map(({ length }) => length / ITEM_BYTES);
  await exchange(consortium, suite, {
    begin: (client, bank) => client.request(wanted[bank]!),
    pause: host.pause,
    onEffect: (effect, bank) => {
      if (effect.type === 'outputs') store(caches[bank]!, effect);
    },
    onMessage: (bytes) => {
      volume.bytes += bytes.length;
      host.onMessages(++volume.messages);
    },
  });
  return {
    datasets: datasets.map((dataset, bank) => caches[bank]!.withOprfOutputs(dataset)),
    oprf: {
      asked,
      got: asked,
      days: 0,
      daysWaited: 0,
      volume,
      sittingOut: [],
      crashes: 0,
      byzantineOutputs: 0,
      guesses: 0,
      proven: new Map(),
    },
  };
}

/**
 * Returns the transcript that proves the OPRF output of a key's digest. The first bank requests it from servers that have
 * granted nothing yet, so it is never refused for lack of budget.
 */
export async function localTranscript(
  consortium: Consortium,
  suite: Suite,
  digest: Uint8Array,
): Promise<Uint8Array> {
  const transcripts: Uint8Array[] = [];
  await exchange(consortium, suite, {
    begin: (client, bank) => (bank === 0 ? client.requestTranscript(digest) : []),
    onEffect: (effect) => {
      if (effect.type === 'transcript') transcripts.push(effect.transcript);
    },
  });
  return transcripts[0]!;
}

/** The inputs of one exchange among all banks' OPRF clients and servers, and the ways to observe it. */
interface ExchangeOptions {
  /** Makes the requests of one bank's client. */
  readonly begin: (client: OprfClient, bank: number) => readonly OprfEffect[];
  /** Receives each effect that is not a job. */
  readonly onEffect: (effect: OprfEffect, bank: number) => void;
  /** Receives each message between two different banks. */
  readonly onMessage?: (bytes: Uint8Array) => void;
  /** Awaited between two steps. */
  readonly pause?: () => Promise<void>;
}

/** A call of a bank's OPRF client or server. It is their host's only input: no message is lost, so no timer is set. */
interface OprfCall {
  readonly machine: OprfServer | OprfClient;
  readonly call: () => readonly OprfEffect[];
}

interface OprfStep extends HostedStep, Pick<OprfCall, 'machine'> {
  readonly effects: readonly OprfEffect[];
}

/** Creates the host of one bank's OPRF client and server. Each job is a step of its own. */
function oprfHost(suite: Suite, onEffect: (effect: OprfEffect) => void) {
  const hosted = volatileHost<OprfCall, OprfStep>(
    (input) => {
      const { machine, call } = input as OprfCall;
      const effects = call();
      return { machine, effects, send: effects.filter((effect) => effect.type === 'send'), timers: [] };
    },
    ({ machine, effects }) => {
      for (const effect of effects) {
        if (effect.type !== 'job') onEffect(effect);
        else
          hosted.host.add({
            machine,
            call: () => machine.finish(effect.id, runOprfJob(suite.ristretto, effect.job)),
          });
      }
    },
  );
  return hosted;
}

/** Lets each bank make its requests, and delivers messages until none is left. */
async function exchange(
  { manifest, secrets, shares }: Consortium,
  suite: Suite,
  { begin, onEffect, onMessage, pause }: ExchangeOptions,
): Promise<void> {
  const parties = secrets.map((secret, bank) => ({
    manifest,
    bank,
    secrets: secret,
    identity: suite.identity,
    now: 0,
  }));
  const servers = parties.map(
    (party, bank) => new OprfServer({ ...party, share: shares![bank]!, counts: null }),
  );
  const clients = parties.map((party) => new OprfClient(party));
  const inFlight: { readonly from: number; readonly to: number; readonly bytes: Uint8Array }[] = [];
  const hosts = parties.map(({ bank }) => oprfHost(suite, (effect) => onEffect(effect, bank)));
  async function deliver(bank: number, input: OprfCall): Promise<void> {
    const { host, environment } = hosts[bank]!;
    host.add(input);
    while (environment.runTurn()) await pause?.();
    for (const message of environment.take().send) inFlight.push({ ...message, from: bank });
  }
  for (const [bank, client] of clients.entries())
    await deliver(bank, { machine: client, call: () => begin(client, bank) });
  for (let message = inFlight.shift(); message; message = inFlight.shift()) {
    const { from, to, bytes } = message;
    if (from !== to) onMessage?.(bytes);
    const machine = isOprfRequest(bytes) ? servers[to]! : clients[to]!;
    await deliver(to, { machine, call: () => machine.receive(from, bytes) });
  }
}

function store(cache: OprfElementCache, effect: Extract<OprfEffect, { type: 'outputs' }>): void {
  for (let at = 0; at < effect.inputs.length; at += ITEM_BYTES) {
    const item = (items: Uint8Array) => items.subarray(at, at + ITEM_BYTES);
    cache.add(item(effect.inputs), item(effect.elements), item(effect.outputs));
  }
}
