import { byteSize } from '../text/numbers.js';
import type { Answer } from '../text/overview.js';
import { type Html, html } from './html.js';

/** Renders the answers of an overview, one card each. They need no script. */
export const overviewCards = (answers: readonly Answer[]): Html =>
  html`<div class="answers">${answers.map(card)}</div>`;

function card(answer: Answer): Html {
  const { topic, headline, tone, root, bars, details } = answer;
  return html`<div class="answer${bars ? ' full' : ''}"><h2>${topic}</h2>
<p class="headline ${tone === 'plain' ? 'ink' : tone}">${headline}</p>
${root === undefined ? [] : html`<p><span class="soft">Root hash</span> <code>${root}</code></p>`}${barChart(answer)}\
${details.map((sentence) => html`<p class="detail">${sentence}</p>`)}</div>`;
}

/** The shortest bar, in percent of the longest, so that a tiny size stays visible. */
const MIN_BAR_PERCENT = 0.3;

/**
 * Draws the bars as SVG, because the page's content security policy forbids a width in a `style` attribute.
 */
function barChart({ bars }: Answer): Html {
  if (!bars) return html``;
  const most = Math.max(...bars.map(({ bytes }) => bytes));
  const rows = bars.map(({ name, bytes }, i) => {
    const percent = Math.max(MIN_BAR_PERCENT, (100 * bytes) / most).toFixed(1);
    const picture = html`<svg class="${i === 0 ? 'blue' : 'baseline'}" aria-hidden="true">\
<rect width="${percent}%" height="100%" rx="3"></rect></svg>`;
    return html`<dt>${name}</dt><dd class="number">${byteSize(bytes)}</dd><dd class="bar">${picture}</dd>`;
  });
  return html`<dl class="bars">${rows}</dl>`;
}
