import { ROUTES, ROUTING_PHASES, type Route } from '../../src/protocol/wire/routing.js';

const LEGEND = `# Messages and phases

This table is part of [the specification](../reference/protocol.md#messages-and-phases). Before a message is handled, it is looked up by its type and the bank's phase:

- \`not-started\`: the bank has not begun the message's epoch. Only the current and next epochs are buffered.
- \`before-view\`: the bank has not reached the message's view.
- \`awaiting-new-view\` and \`active\`: the bank is in the view, before and after the leader's \`new-view\`.
- \`after-view\`: the bank has left the view, or has decided but lacks the draft.
- \`finalizing\`: the bank is in step 9 or 10.
- \`finished\`: the bank has reported the sealed result. It serves this epoch until the next one ends, or for a limited time if it made 100,000 claims or more.
`;

const cell = (route: Route): string =>
  route.action === 'buffer' && route.store !== 'messages' ? `buffer (${route.store})` : route.action;
const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |\n`;

/** Renders the table by which a bank handles, buffers or drops each message in each phase. */
export function routingPage(): string {
  const head = ['message', ...ROUTING_PHASES.map((phase) => `\`${phase}\``)];
  const rows = Object.entries(ROUTES).map(([type, routes]) => [`\`${type}\``, ...routes.map(cell)]);
  return `${LEGEND}\n${[head, head.map(() => '---'), ...rows].map(line).join('')}`;
}
