import { toHex } from '../../crypto/encoding/bytes.js';
import { type BreakPattern, breakPatterns } from '../../data/advice/patterns.js';
import { discoverTruth } from '../../data/advice/truth-discovery.js';
import type {
  Explanation,
  Outcome,
  OutcomeRow,
  ToleratedDifference,
  UnopenedVersions,
} from '../../data/outcome/outcome.js';
import { formatKey } from '../../data/records/record.js';
import { hasSensitive } from '../../data/schema/redaction.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import type { ProtocolParameters } from '../../protocol/config/parameters.js';
import { type NamedBreak, nameBreak } from './named-break.js';
import { Redactor } from './redaction.js';
import type { Timeline } from './report.js';

export type { Distance, NamedBreak, NamedRecord, NamedSide } from './named-break.js';

/** An explanation as people read it. */
export interface NamedExplanation extends Omit<Explanation, 'keyDigest'> {
  /** The key's text. */
  readonly key: string;
}

/**
 * The result of an epoch as the first bank that follows the protocol holds it, and how the banks came to it. What is told
 * of it is what the books of all banks show, unless it is the report of one bank.
 */
export interface OutcomeDetails {
  /** Name of the bank that is told, of others' records only what was opened to it; null where the books of all are shown. */
  readonly reportOf?: string | null;
  /** What the values of `rows` are read by. */
  readonly schema: Schema;
  /** The reconciled records, in key-digest order; empty without agreement. */
  readonly rows: readonly OutcomeRow[];
  /** Where inputs differ from the result; empty without agreement. */
  readonly breaks: readonly NamedBreak[];
  /** Only where fields are sensitive, and so masked in `breaks` and `explanations`: the same breaks with their values. */
  readonly unmaskedBreaks?: readonly NamedBreak[];
  /** The rules behind them, as far as whoever is told knows the records. */
  readonly patterns?: readonly BreakPattern[];
  /** Numbers within their field's tolerance of the agreed one, by row and field: no breaks. */
  readonly tolerated: readonly ToleratedDifference[];
  /** Banks whose versions of disputed keys were to be opened and could not be. */
  readonly unopened?: readonly UnopenedVersions[];
  /** Which rule decided each value in dispute, and who supported it; empty without agreement. */
  readonly explanations: readonly NamedExplanation[];
  /** What the manifest of the run lays down, defaults included. */
  readonly parameters: ProtocolParameters;
  /** What went between the banks, and when. */
  readonly timeline: Timeline | null;
}

/**
 * An outcome as people read it.
 * @param visible what there is to tell of it, where that is not what the outcome itself has
 */
export function nameOutcome(
  { schema, faults }: { readonly schema: Schema; readonly faults: number },
  outcome: Outcome,
  visible: Pick<Outcome, 'breaks' | 'tolerated' | 'explanations'> = outcome,
): Pick<
  OutcomeDetails,
  'schema' | 'rows' | 'breaks' | 'unmaskedBreaks' | 'patterns' | 'tolerated' | 'unopened' | 'explanations'
> {
  const { rows, unopened = [] } = outcome;
  const byKey = new Map(rows.map((row) => [toHex(row.keyDigest), row]));
  const advised = new Map(
    discoverTruth(schema, outcome, faults).map(({ id, field, value: _, ...advice }) => [
      `${toHex(id)} ${field}`,
      advice,
    ]),
  );
  const withAdvice = (each: NamedBreak): NamedBreak => {
    const advice = each.field !== null && advised.get(`${each.id} ${each.field}`);
    return advice ? { ...each, advice } : each;
  };
  const named = {
    schema,
    rows,
    breaks: visible.breaks
      .map((each) => nameBreak(schema, each, (key) => byKey.get(toHex(key))))
      .map(withAdvice),
    patterns: breakPatterns(schema, visible.breaks),
    tolerated: visible.tolerated ?? [],
    unopened,
    explanations: nameExplanations(schema, rows, visible.explanations),
  };
  if (!hasSensitive(schema)) return named;
  const redactor = new Redactor(schema);
  return {
    ...named,
    breaks: named.breaks.map((each) => redactor.redact(each)),
    unmaskedBreaks: named.breaks.map((each) => redactor.relabel(each)),
    explanations: named.explanations.map((each) => ({
      ...each,
      key: redactor.key(each.key),
      value: redactor.value(each.field, each.value),
    })),
  };
}

function nameExplanations(
  schema: Schema,
  rows: Outcome['rows'],
  explanations: Outcome['explanations'],
): NamedExplanation[] {
  const keys = new Map(
    rows.map((row) => [toHex(row.keyDigest), formatKey(schema, row.values as readonly Value[])]),
  );
  return explanations.map(({ keyDigest, ...rest }) => ({
    ...rest,
    key: keys.get(toHex(keyDigest))!,
  }));
}
