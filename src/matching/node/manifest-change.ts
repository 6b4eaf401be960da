/**
 * Takes the nodes of matching to their next manifest. It runs the handshake of `src/protocol/barrier/` without the rest of
 * the barrier, and forwards its result to the banks that took no part.
 */

import { join } from 'node:path';
import * as v from 'valibot';
import { Outbox } from '../../consortium/machine/effects.js';
import { Manifest } from '../../consortium/manifest/manifest.js';
import {
  assembleReconfiguration,
  encodeReconfiguration,
  reconfigurationStatement,
} from '../../consortium/reconfiguration/reconfiguration.js';
import { statementDigest } from '../../consortium/signing/statement.js';
import { equalBytes, fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import { refusalOf } from '../../crypto/encoding/error.js';
import { type Channel, encodeFrame } from '../../host/transport/channels.js';
import type { PeerTransport } from '../../host/transport/types.js';
import { IMPLIED_VERSION, readJsonAs } from '../../node/ledger/files.js';
import type { NodeSetup, OpenJobOptions } from '../../node/service/job.js';
import { errorFields } from '../../node/service/logger.js';
import { describePendingChange } from '../../node/service/pending-change.js';
import {
  forwardingFrame,
  openForwarding,
  reconfigurationFile,
  storeForwarded,
  writeReconfiguration,
} from '../../node/service/reconfiguration.js';
import type { BarrierOutput } from '../../protocol/barrier/effects.js';
import {
  FORWARD_INTERVAL_MS,
  ReconfigurationForwarder,
  ReconfigurationHandshake,
} from '../../protocol/barrier/handshake.js';
import { consentCodec, type ReconfigurationConsent } from '../../protocol/barrier/status.js';
import { lingerMs } from '../../protocol/sync/epoch-sync.js';
import { jsonText } from '../../report/text/formats.js';
import { asInput, inputError } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { replaceFile } from '../../system/output.js';
import { monotonicTime } from '../../system/time.js';

/** The file with the successor for which this bank has signed. It is among the operator's files, to outlast a lost state. */
const signedShape = v.object({ ...IMPLIED_VERSION, manifest: v.string(), signature: v.string() });

/** One bank's part in replacing the manifest of one session. */
export class ManifestChange {
  /** The number of the next manifest. */
  readonly #number: number;
  readonly #self: number;
  readonly #outbox = new Outbox<BarrierOutput>();
  readonly #forwarder = new ReconfigurationForwarder();
  /** The latest consent of each bank that has sent one under this manifest, or null if it consents to nothing. */
  readonly #consents = new Map<number, ReconfigurationConsent | null>();
  #proposal: { readonly manifest: Manifest; readonly handshake: ReconfigurationHandshake } | null = null;
  /** The links under the previous manifest, while some bank may still use them. */
  #forwarding: PeerTransport | null = null;
  #sent = '';
  #repeatAt = 0;

  /** @throws `INPUT_UNREADABLE` */
  constructor(
    private readonly setup: NodeSetup,
    private readonly session: OpenJobOptions,
  ) {
    const { manifest, chain } = session.consortium;
    this.#number = chain.epoch + 1;
    this.#self = manifest.indexOf(setup.config.bank);
    const file = this.#signedFile;
    if (!existsSync(file)) return;
    const signed = readJsonAs(signedShape, file);
    asInput(file, () =>
      this.#consentTo(Manifest.decode(fromHex(signed.manifest), setup.suite), fromHex(signed.signature)),
    );
  }

  /** Whether other banks may still need this one's signature under the present manifest. */
  get isLingering(): boolean {
    return this.#proposal?.handshake.isLingering(monotonicTime()) ?? false;
  }

  /** Starts to answer the banks that still run the previous manifest. */
  async start(): Promise<void> {
    const { consortium, links, service } = this.session;
    const { previous } = consortium;
    if (!previous || previous.manifest.indexOf(service.config.bank) < 0) return;
    const limiter = new ReconfigurationForwarder();
    const mayAnswer = (from: number): boolean => {
      const answers = new Outbox<BarrierOutput>();
      limiter.onLeftBehind(from, answers, monotonicTime());
      return answers.take().output.length > 0;
    };
    try {
      const secrets = await this.setup.keyring.secretsOf(previous);
      this.#forwarding = await openForwarding(
        links.linksFor,
        consortium,
        secrets,
        service.config,
        mayAnswer,
        (event) => links.report(event),
      );
    } catch (error) {
      service.log.write('info', 'reconfiguration not forwarded', errorFields(error));
    }
  }

  receive(from: number, channel: Channel, message: Uint8Array): void {
    if (channel === 'succession') {
      this.#forwarder.onForwarded(from, Uint8Array.from(message), this.#outbox);
      return;
    }
    if (refusalOf(() => this.#consents.set(from, decode(consentCodec, message))))
      this.session.service.monitor.output({ type: 'refused', from, code: 'CONSENT_MALFORMED' });
  }

  resend(): void {
    this.#repeatAt = 0;
  }

  /** Implements `Job.propose`. Once the bank has signed, its consent can no longer be withdrawn or replaced. */
  propose(successor: Manifest | null): string | null {
    if (!successor && !this.#proposal?.handshake.isFinal) this.#proposal = null;
    if (successor && !this.#proposal) this.#consentTo(successor, null);
    if (successor && !equalBytes(successor.consortiumId, this.#proposal!.manifest.consortiumId))
      inputError(this.#signedFile, 'this bank has already signed for another successor');
    const successors = new Map<number, Uint8Array>();
    for (const [bank, consent] of this.#consents) if (consent) successors.set(bank, consent.successor);
    return describePendingChange(this.session.consortium.manifest, successors);
  }

  /**
   * Does the work that is due.
   * @throws `OUTPUT_FAILED`, `TokenError`
   */
  async tick(): Promise<void> {
    const { consortium, links } = this.session;
    const now = monotonicTime();
    const linked = links.linked();
    const handshake = this.#proposal?.handshake;
    this.#consents.set(this.#self, handshake?.consent ?? null);
    const present = [this.#self, ...linked];
    handshake?.advance(
      { present, consentsTo: (_, successor) => this.#consentsTo(successor) },
      this.#outbox,
      now,
    );
    const haveAllArrived = this.#consents.size === consortium.manifest.size;
    this.#forwarder.advance(haveAllArrived, this.#outbox, now);
    if (handshake?.consent.done)
      for (const bank of linked)
        if (!this.#consents.get(bank)?.done) this.#forwarder.onLeftBehind(bank, this.#outbox, now);
    for (const task of this.#outbox.take().output) await this.#carryOut(task);
    this.#sendConsent(linked, now);
  }

  async close(): Promise<void> {
    const forwarding = this.#forwarding;
    this.#forwarding = null;
    await forwarding?.stop();
  }

  get #signedFile(): string {
    return join(this.setup.config.successors, `${this.#number}.signed.json`);
  }

  #consentsTo(successor: Uint8Array): Map<number, ReconfigurationConsent> {
    const consents = new Map<number, ReconfigurationConsent>();
    for (const [bank, consent] of this.#consents)
      if (consent && equalBytes(consent.successor, successor)) consents.set(bank, consent);
    return consents;
  }

  #digestFor(consortiumId: Uint8Array): Uint8Array {
    const { manifest } = this.session.consortium;
    return statementDigest(manifest.consortiumId, reconfigurationStatement(this.#number, { consortiumId }));
  }

  #consentTo(successor: Manifest, ownSignature: Uint8Array | null): void {
    const { manifest } = this.session.consortium;
    const handshake = new ReconfigurationHandshake(
      {
        thresholds: manifest,
        delta: manifest.parameters.delta,
        lingerMs: lingerMs(manifest),
        verify: (bank, _, id, signature) =>
          this.setup.suite.identity.verify(manifest.banks[bank]!.identity, this.#digestFor(id), signature),
      },
      this.#number,
      successor.consortiumId,
      ownSignature,
    );
    this.#proposal = { manifest: successor, handshake };
  }

  /**
   * Sends this bank's consent when it changes or a link comes up, and repeats it while there is one. A peer that has never
   * answered is asked again too, because it may have moved on and answers only with the reconfiguration.
   */
  #sendConsent(linked: readonly number[], now: number): void {
    const consent = this.#proposal?.handshake.consent ?? null;
    const frame = encodeFrame('consents', encode(consentCodec, consent));
    const isNews = toHex(frame) !== this.#sent || this.#repeatAt === 0;
    if (!isNews && now < this.#repeatAt) return;
    this.#sent = toHex(frame);
    this.#repeatAt = now + FORWARD_INTERVAL_MS;
    for (const bank of linked)
      if (isNews || consent || this.#consents.get(bank) !== null) this.session.transport.send(bank, frame);
  }

  async #carryOut(task: BarrierOutput): Promise<void> {
    const { consortium, secrets, service, transport } = this.session;
    const { suite, config } = this.setup;
    if (task.type === 'sign') {
      const { manifest, handshake } = this.#proposal!;
      const signature = secrets.sign(this.#digestFor(manifest.consortiumId), suite.identity);
      // The signature is durable before it leaves, or the bank could sign a second successor after a crash.
      replaceFile(
        this.#signedFile,
        jsonText({ manifest: toHex(manifest.encode()), signature: toHex(signature) }),
      );
      handshake.onSigned(signature, monotonicTime());
      service.log.write('info', 'reconfiguration signed', { epoch: this.#number });
    } else if (task.type === 'assemble') {
      const { manifest, handshake } = this.#proposal!;
      const change = assembleReconfiguration(
        consortium.manifest,
        manifest,
        this.#number,
        task.signatures,
        suite,
      );
      writeReconfiguration(config.successors, this.#number, {
        succession: toHex(encodeReconfiguration(change)),
      });
      handshake.onAssembled();
    } else if (task.type === 'forward')
      transport.send(task.to, forwardingFrame(config.successors, this.#number));
    else if (task.type === 'check-forwarded')
      this.#forwarder.onChecked(this.#storeForwarded(task), monotonicTime());
    else if (task.type === 'stop-forwarding') await this.close();
    else if (task.type === 'refused') service.monitor.output(task);
  }

  /** Returns whether the bank now has the reconfiguration. */
  #storeForwarded({ from, bytes }: { readonly from: number; readonly bytes: Uint8Array }): boolean {
    const { consortium, service } = this.session;
    const { successors } = service.config;
    try {
      if (!existsSync(reconfigurationFile(successors, this.#number)))
        storeForwarded(consortium, bytes, successors, this.setup.suite);
      return true;
    } catch (error) {
      const peer = consortium.manifest.banks[from]!.id;
      service.log.alert('warn', 'reconfiguration refused', { peer, code: errorFields(error).code });
      return false;
    }
  }
}
