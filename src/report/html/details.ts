import { toHex } from '../../crypto/encoding/bytes.js';
import { defaultDisclosureRateLimit } from '../../protocol/config/payload-size.js';
import { contestedFields } from '../artifacts.js';
import { shownKey, sortedBreaks } from '../breaks-csv.js';
import type { OutcomeDetails } from '../model/outcome-details.js';
import { analysisOf } from '../text/advice.js';
import { differencesOf } from '../text/differences.js';
import type { ShownBreak } from './breaks.js';
import type { ReportPage } from './report-html.js';

/**
 * What a page shows of a run beside its report; nulls for a run that has no such thing, which is naive broadcast alone.
 * @param chosen what was asked for and is not in the report, by name
 */
export function pageDetails(
  details: OutcomeDetails | null,
  chosen: NonNullable<ReportPage['parameters']>,
): Pick<
  ReportPage,
  'timeline' | 'breaks' | 'decided' | 'parameters' | 'reportOf' | 'differences' | 'advised'
> {
  if (details === null) return { timeline: null, breaks: null, decided: null, parameters: chosen };
  const { schema, breaks, explanations, timeline, parameters, reportOf = null } = details;
  return {
    reportOf,
    differences: differencesOf(details),
    advised: analysisOf(details),
    timeline,
    breaks: shownBreaks(breaks),
    decided: contestedFields(schema, explanations),
    parameters: {
      ...chosen,
      ...parameters,
      disclosureRateLimit: parameters.disclosureRateLimit ?? defaultDisclosureRateLimit(schema),
      schema: `${schema.name} ${schema.version}`,
      schemaDigest: toHex(schema.digest),
      absence: schema.absence,
    },
  };
}

/** Breaks in the order of the page, with the keys that it shows. */
export const shownBreaks = (breaks: OutcomeDetails['breaks']): ShownBreak[] =>
  sortedBreaks(breaks).map((each) => {
    const key = shownKey(each);
    return { ...each, key, isId: key === each.id };
  });
