/** Two banks under the ready nostro rules, joined by a link that a test controls. */

import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { uint64 } from '../../../src/crypto/encoding/bytes.js';
import { encode } from '../../../src/crypto/encoding/encoding.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { matchingRules } from '../../../src/data/matching-rules/compile.js';
import type { MatchingDefinition } from '../../../src/data/matching-rules/definition.js';
import { NOSTRO_RULES } from '../../../src/data/matching-rules/ready-rules.js';
import { parseDecimal } from '../../../src/data/schema/value.js';
import { MatchingBank, type MatchingInput } from '../../../src/matching/core/bank.js';
import { Book } from '../../../src/matching/core/book/book.js';
import type { Approval, BookExport, ExportRow } from '../../../src/matching/core/book/types.js';
import type { ChainOptions } from '../../../src/matching/core/pair/chain.js';
import {
  type PairMessage,
  pairMessageCodec,
  readPairMessage,
} from '../../../src/matching/core/pair/messages.js';
import { createConsortium } from '../../../src/protocol/local/consortium.js';
import { Random } from '../../../src/protocol/local/random.js';

const suite = defaultSuite(await loadBls());
const NAMES = ['north', 'south'];
/** Monday, 2026-03-02. */
export const MONDAY = 20_514n;

/** Reads rows of the form `id,amount,reference,days after Monday,batch,text`, between semicolons. `!id` is cancelled. */
const rowsOf = (text: string, counterparty: string): ExportRow[] =>
  text
    .split(/;\s*/)
    .filter(Boolean)
    .map((line) => {
      const [name, amount, reference, day, batch, information] = line.split(',');
      const id = name!.replace('!', '') || null;
      const texts = [reference, batch, information].map((each) => each || null);
      const values = [id, 'ACC-1', 'EUR', MONDAY + BigInt(day || 0), parseDecimal(amount!, 3), ...texts];
      return { id, counterparty, values, isCancelled: name!.startsWith('!') };
    });

type Decision<Each = Approval> = Each extends Approval ? Omit<Each, 'id' | 'counterparty'> : never;

let serial = 0;

/** One bank, with the messages that it has sent. */
export class Party {
  machine!: MatchingBank;
  readonly sent: PairMessage[] = [];
  readonly inFlight: PairMessage[] = [];

  constructor(
    public options: Omit<ChainOptions, 'incarnation'>,
    readonly counterparty: string,
  ) {
    this.restart();
  }

  get book(): Book {
    return this.options.book;
  }

  get pair() {
    return this.book.pairWith(this.counterparty);
  }

  /** The period of the last result, and the problem if there is one. */
  get status(): string {
    const { period, problem } = this.machine.pairs[0]!;
    return `${period} ${problem ?? ''}`.trim();
  }

  /** Loses all that is not in the store. */
  restart(changes: Partial<ChainOptions> = {}): void {
    this.options = { ...this.options, ...changes };
    this.machine = new MatchingBank({ ...this.options, incarnation: uint64(serial++) });
    this.inFlight.length = 0;
    this.step({ type: 'resend' });
  }

  read(rows: string, source: Partial<BookExport> = {}): void {
    const { day = 0 } = source;
    this.book.import({
      kind: 'full',
      rows: rowsOf(rows, this.counterparty),
      digest: rows,
      day,
      isConfirmed: true,
      ...source,
    });
    this.step({ type: 'reading', day });
  }

  approve(decision: Decision): void {
    this.book.approve([{ ...decision, id: `${serial++}`, counterparty: this.counterparty }], 0);
  }

  receive(message: PairMessage): void {
    this.step({
      type: 'message',
      from: NAMES.indexOf(this.counterparty),
      bytes: encode(pairMessageCodec, message),
    });
  }

  step(input: MatchingInput): void {
    const messages = this.machine.step([input]).send.map(({ bytes }) => readPairMessage(bytes)!);
    for (const list of [this.sent, this.inFlight]) list.push(...messages);
  }
}

export class TwoBanks {
  readonly north: Party;
  readonly south: Party;

  constructor(changes: Partial<MatchingDefinition> = {}) {
    const schema = parseSchema({
      name: 'nostro',
      version: 1,
      ...NOSTRO_RULES,
      matching: { ...NOSTRO_RULES.matching, calendar: {}, ...changes },
    });
    const { manifest, secrets } = createConsortium({
      name: 'two',
      ids: NAMES,
      faults: 0,
      schema,
      suite,
      random: new Random(1),
    });
    const partyAt = (i: number) =>
      new Party(
        { manifest, suite, secrets: secrets[i]!, book: new Book(matchingRules(schema), NAMES[i]!) },
        NAMES[1 - i]!,
      );
    this.north = partyAt(0);
    this.south = partyAt(1);
  }

  /** Delivers messages in turn until there are none. Those for which `arrives` is false are lost. */
  deliver(arrives = (_message: PairMessage, _from: Party): boolean => true): this {
    const { north, south } = this;
    for (
      let [from, to] = [north, south];
      from.inFlight.length + to.inFlight.length > 0;
      [from, to] = [to, from]
    ) {
      const message = from.inFlight.shift();
      if (message && arrives(message, from)) to.receive(message);
    }
    return this;
  }

  /** Delivers all messages, and lets some ticks pass. */
  settle(): this {
    for (let tick = 0; tick < 4; tick++) {
      this.deliver();
      for (const party of [this.north, this.south]) party.step({ type: 'timer', id: 'tick' });
    }
    return this.deliver();
  }

  /** Lets both banks read their rows, which a bar separates. */
  read(rows: string, source: Partial<BookExport> = {}): this {
    const [north, south] = rows.split(/\s*\|\s*/);
    this.north.read(north!, source);
    this.south.read(south!, source);
    return this;
  }

  day(rows: string, source: Partial<BookExport> = {}): this {
    return this.read(rows, source).settle();
  }

  get status(): string {
    return `${this.north.status}, ${this.south.status}`;
  }

  /** Describes both books: `n1=s1` for a standing match, and otherwise the state of each row, such as `n2 unpaired`. */
  get books(): string {
    const { north, south } = this;
    const idsOf = (rows: readonly Pick<ExportRow, 'values'>[] = []) =>
      rows
        .map(({ values }) => values[0] ?? '?')
        .sort()
        .join('+');
    const matches = [...north.pair.matches.values()].map(
      (match) => `${idsOf(match.ours)}=${idsOf(south.pair.match(match)?.ours)}`,
    );
    const others = [north, south].flatMap(({ pair }) => {
      const proposed = new Set(pair.proposals().flatMap(({ ours }) => ours.map(({ id }) => id)));
      return [...pair.breaks(true), ...pair.clearings.values()]
        .filter(({ ours }) => ours.length > 0)
        .map(({ kind, ours }) => `${idsOf(ours)} ${proposed.has(ours[0]!.id) ? 'proposed' : kind}`);
    });
    return [...matches.sort(), ...others.sort()].join(', ');
  }
}
