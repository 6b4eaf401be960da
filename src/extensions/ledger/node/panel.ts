import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import {
  attachment,
  type HttpHandler,
  type HttpResponse,
  type HttpRoute,
  json,
  orConflict,
  type Panel,
} from '../../../node/operator/panel.js';
import { parseCount } from '../../../node/operator/view.js';
import { parseJsonAs } from '../../../system/json-file.js';
import { EXPORT_FORMATS, exportBreaks } from '../export.js';
import type { Ledger } from '../ledger.js';
import { signedShape } from '../statements.js';
import { breakDialog, signOnce } from './break-dialog.js';
import { entryLinks, ledgerSection } from './breaks-panel.js';
import { ledgerMeter } from './ledger-metrics.js';

const MAX_STATEMENT_BYTES = 2 ** 14;

/**
 * Returns the routes of the ledger. The token only allows reading it; changing it takes a person's signature.
 */
function ledgerRoutes(ledger: Ledger): HttpRoute[] {
  const showBreak: HttpHandler = async ({ parameters }) =>
    json(200, breakDialog(await ledger.refresh(), parameters.id!));
  const append: HttpHandler = async ({ request, query }) => {
    if (!(Number(request.headers['content-length']) <= MAX_STATEMENT_BYTES)) {
      return json(413, { error: `a statement has a Content-Length of at most ${MAX_STATEMENT_BYTES}` });
    }
    const signed = parseJsonAs(signedShape, await text(request), 'the request');
    await ledger.refresh();
    const seen = parseCount(query.get('seen'));
    // Only the dialog says how many actions it has shown.
    if (seen === null) {
      ledger.append(signed);
      return json(201, { head: ledger.journal.head });
    }
    const { id, isNew } = signOnce(ledger, signed, seen);
    return json(isNew ? 201 : 200, { head: ledger.journal.head, dialog: breakDialog(ledger, id) });
  };
  const download = async (format: (typeof EXPORT_FORMATS)[number]): Promise<HttpResponse> => {
    await ledger.refresh();
    const bytes = await exportBreaks(ledger.breaks(), format, ledger.manifest.schema.partition);
    return attachment(Readable.from([bytes]), `ledger.${format}`);
  };
  return [
    ['POST', '/ledger', 'token', orConflict(append)],
    ['GET', '/ledger/:id', 'token', orConflict(showBreak)],
    ...EXPORT_FORMATS.map(
      (format): HttpRoute => ['GET', `/ledger.${format}`, 'ticket', () => download(format)],
    ),
  ];
}

/** Returns the ledger's routes, its section of the page, and its metrics. */
export const ledgerPanel = (ledger: Ledger): Panel => ({
  routes: ledgerRoutes(ledger),
  resultSections: async (query) => [
    { id: 'ledger', title: 'Ledger', content: await ledgerSection(ledger, query) },
  ],
  breakLinks: (epoch) => entryLinks(ledger, epoch),
  measure: ledgerMeter(ledger.options),
});
