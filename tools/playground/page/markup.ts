import { groupBy } from '../../../src/data/maps.js';
import { FAULTS } from '../../../src/extensions/replication/sim/comparison/faults.js';
import { type Html, html } from '../../../src/report/html/html.js';
import { STRATEGY_TARGETS } from '../../../src/sim/adversaries/targets.js';
import { GALLERY } from '../play/gallery.js';
import { NEEDS_LATER_EPOCH } from '../play/needs.js';
import { BOUNDS, type Choice, DEFAULT_SCENARIO, fragmentOf } from '../play/scenario.js';

type Option = readonly [value: string, label: string, hint?: string, group?: string];

/** The conditions of a strategy that the playground's consortium and table never meet. */
const UNMET =
  /^(with proofs|with owners|with a reconcile function|private profile|if a field has the rule latest)/;

const RUNNABLE = STRATEGY_TARGETS.filter(({ description }) => !UNMET.test(description));

function strategyOption({ name, description, target }: (typeof RUNNABLE)[number]): Option {
  const group = `Against ${target}`;
  if (!NEEDS_LATER_EPOCH.has(name)) return [name, name, description, group];
  const hint = `${description}. It needs a later day, and this page attacks only the first.`;
  return [name, `${name} (idle here)`, hint, group];
}

/** The strategies, grouped by their targets, and sorted by name within each group. */
const STRATEGIES = [...groupBy(RUNNABLE, ({ target }) => target).values()].flatMap((group) =>
  group.toSorted((a, b) => (a.name < b.name ? -1 : 1)).map(strategyOption),
);

/** The allowed values of each choice, in the form and in a link. */
export const OFFERED: Readonly<Record<Choice, readonly Option[]>> = {
  strategy: STRATEGIES,
  second: [['same', 'the same'], ...STRATEGIES],
  lead: [
    ['first', 'first'],
    ['last', 'last'],
  ],
  profile: [
    ['shared', 'shared', 'Byzantine banks can obtain any record.'],
    [
      'guarded',
      'guarded',
      'Byzantine banks cannot take a record that only one bank holds. It does not stop guessing.',
    ],
  ],
  statistics: [
    ['none', 'no'],
    ['on', 'yes'],
  ],
  changes: [
    ['all', 'all banks'],
    ['owner', 'the owner', 'Each bank owns a share of the payments. It affects only “A later day”, below.'],
  ],
  network: [
    ['synchronous', 'reliable'],
    ['wan', 'worldwide'],
    ['lossy', 'lossy'],
    ['partition', 'torn for a while'],
  ],
  fault: Object.entries(FAULTS).map(([name, { description }]) => [name, name, description]),
};

const number = (name: keyof typeof BOUNDS, label: string): Html =>
  html`<label>${label}<input type="number" name="${name}" required min="${BOUNDS[name][0]}" max="${BOUNDS[name][1]}" value="${DEFAULT_SCENARIO[name]}"></label>`;

const option = ([value, text, hint = '']: Option): Html =>
  html`<option value="${value}" data-hint="${hint}">${text}</option>`;

const groupedOptions = (options: readonly Option[]): Html[] =>
  [...groupBy(options, ([, , , group]) => group)].map(([group, members]) =>
    group ? html`<optgroup label="${group}">${members.map(option)}</optgroup>` : html`${members.map(option)}`,
  );

const choice = (name: Choice, label: string): Html =>
  html`<label>${label}<select name="${name}" aria-describedby="hint-${name}">${groupedOptions(OFFERED[name])}</select></label><p class="hint" id="hint-${name}"></p>`;

const PROTOCOLS = [
  ['concordat', 'Concordat', 'Finds where the datasets differ, agrees on that, and seals one result.'],
  [
    'naive',
    'Naive',
    'Everybody sends everything, unsigned and uncompressed. Same datasets and network; its Byzantine banks can falsify records, keep silent, or send different datasets to different banks.',
  ],
  [
    'pbft',
    'PBFT',
    'The classic protocol against Byzantine faults. It does another job: it puts transfers in one order, and compares no datasets.',
  ],
  [
    'raft',
    'Raft',
    'The common protocol against crashes, which trusts its leader. It too only puts transfers in one order.',
  ],
] as const;

const COLUMNS = [
  'Outcome',
  'Bytes of honest banks',
  'Bytes of Byzantine banks',
  'Messages',
  'Records disclosed',
];

const rows = (title: string, protocols: readonly (typeof PROTOCOLS)[number][]): Html =>
  html`<tbody><tr><th colspan="${COLUMNS.length + 1}" scope="rowgroup" class="job">${title}</th></tr>${protocols.map(
    ([id, name]) =>
      html`<tr id="row-${id}"><th scope="row">${name}</th>${COLUMNS.map((column) => html`<td data-title="${column}"></td>`)}</tr>`,
  )}</tbody>`;

/** The static markup of the page, which does not depend on a run. */
export const BODY = html`
<header>
<p class="brand">Concordat playground</p>
<h1>Can banks agree when some of them lie?</h1>
<p class="lead">Banks need one version of their payments, with nobody in charge.
They can agree while fewer than a third are <em>Byzantine</em>, that is, break the rules.</p>
<noscript><p>The simulator runs in your browser, and needs JavaScript.</p></noscript>
</header>
<main>
<section id="theatre" tabindex="-1" aria-labelledby="title">
<div class="bar"><h2 id="title">The run</h2><button id="share" hidden>Copy link</button></div>
<p id="shared" class="hint" role="status"></p>
<p class="failed" id="problem" role="alert"></p>
<div id="summary" hidden><h3 id="summary-verdict"></h3>
<dl><div><dt>Who lied</dt><dd id="who"></dd></div><div><dt>The attack</dt><dd id="what"></dd></div><div><dt>Bytes</dt><dd id="bytes"></dd></div></dl></div>
<div class="bar"><div id="protocols" role="radiogroup" aria-label="Protocol to watch">${PROTOCOLS.map(
  ([id, name, hint]) =>
    html`<label><input type="radio" name="protocol" value="${id}" data-hint="${hint}" disabled>${name}</label>`,
)}</div>
<p class="soft status"><span id="status" role="status"></span> <span id="progress"></span> <button id="stop" hidden>Stop</button></p></div>
<div class="split" data-trace hidden>
<div>
<div class="controls"><button id="play" class="primary">Play</button><button id="back">Back</button><button id="step">Step</button><button id="end">End</button>
<label>Speed <select id="speed"><option value="0.25">¼×</option><option value="1" selected>1×</option><option value="3">3×</option><option value="10">10×</option></select></label></div>
<div id="stage" role="img" aria-label="Banks in a ring, and messages flying between them. The story and the tables tell the same in words."><canvas></canvas><canvas></canvas><div id="banks"></div></div>
<input id="position" type="range" min="0" value="0" aria-label="Moment of the run">
<p id="chapter"></p>
<p id="moment" class="hint"></p>
</div>
<div><p id="about" class="soft"></p><h3>What happens</h3><ol id="story"></ol>
<div class="outcome"><h3>How it ends: <span id="verdict"></span></h3><p id="findings"></p></div>
<p class="hint">Each dot is one message: the larger, the more bytes; its colour is that of its kind, below. The leader has a ring. Byzantine banks are square: you can see that, the banks cannot.</p></div>
</div>
</section>
<nav aria-labelledby="attacks"><h2 id="attacks">Pick an attack</h2><div class="gallery">${Object.entries(
  GALLERY,
).map(
  ([title, { attack, defence, scenario }]) =>
    html`<a href="#${fragmentOf(scenario)}"><strong>${title}</strong> <span class="attack">${attack}</span> <span class="soft">${defence}</span></a>`,
)}</div></nav>
<div class="split panels" data-trace hidden>
<section><h2>Who holds what</h2><div class="scroll" tabindex="0" role="group" aria-label="Holdings"><table id="holdings"></table></div><p class="hint" id="holdings-note"></p></section>
<section><h2>Where the bytes go</h2><ul id="kinds"></ul><p id="junk">From Byzantine banks, not counted above: <span></span></p><p class="hint">What has arrived from honest banks so far, by kind of message.</p></section>
</div>
<section><h2>Make your own</h2>
<form><div class="fields">
<fieldset><legend>Banks</legend>${number('banks', 'Banks')}${number('byzantine', 'Byzantine banks')}<p class="hint" id="tolerated"></p>${choice('lead', 'Byzantine banks lead')}</fieldset>
<fieldset><legend>Attack</legend>${choice('strategy', 'Strategy')}${choice('second', 'Every second Byzantine bank')}<p class="hint" id="adjusted" role="status"></p>${choice('fault', 'In PBFT and Raft')}</fieldset>
<fieldset><legend>Data</legend>${number('records', 'Payments per bank')}${number('errors', '% with one slip')}${number('disputes', '% in dispute')}${choice('statistics', 'Column totals')}${choice('profile', 'Privacy profile')}${choice('changes', 'Who has a later day’s changes')}</fieldset>
<fieldset><legend>Network</legend>${choice('network', 'Links')}${number('latency', 'Delay in ms')}${number('seed', 'Seed of chance')}</fieldset>
</div><div class="controls"><button class="primary">Run</button></div></form>
</section>
<section><h2>Against naive broadcast, PBFT and Raft</h2>
<div class="scroll" tabindex="0" role="group" aria-label="Comparison"><table id="comparison"><thead><tr><th>Protocol</th>${COLUMNS.map((column) => html`<th>${column}</th>`)}</tr></thead>
${rows('Reconciling the same datasets', PROTOCOLS.slice(0, 2))}${rows('Another job: putting transfers in order', PROTOCOLS.slice(2))}</table></div>
<p class="hint">All four are run here; no figure comes from a formula. Compare within a pair, not across.
A Byzantine bank’s bytes include its share of the ordinary work, which is large for a leader. Naive broadcast is not compressed here, which would about halve its bytes. Besides the records disclosed, every bank gets the whole agreed table. PBFT and Raft, in this project’s implementations, order as many small
transfers as a dataset has payments, among as many banks, on links of 50 ms of their own, not counting the messages that hand transfers to the leader. They do not meet your Byzantine banks, but a fault of their own: <strong id="fault"></strong>.</p>
</section>
<section><h2>A later day, against sending only the changes</h2>
<p id="later-day"></p>
<p class="hint">Nobody would broadcast a whole table twice. Here your banks run two days, all honest and on reliable links, and make new slips on the second.
In the broadcast, each sends only its changed payments, compressed with deflate. But every bank then sees every other’s raw payments, and nothing is agreed or sealed.</p>
</section>
<section><h2>What is real here</h2><ul class="notes">
<li><strong>Real:</strong> the code of a bank, every byte of every message, and all signatures. Nothing stands in for the cryptography; it runs in plain JavaScript, so 31 banks can take minutes.</li>
<li><strong>Remembered:</strong> when several banks check or add up the very same signatures or commitments, that is computed once. Keys come from a public seed, are kept between runs, and their proofs of possession are not checked.</li>
<li><strong>Simulated:</strong> payments, network and clock; computing takes no simulated time. A run is computed first and then played back slowly, long waits shortened. A lost or held message is drawn on its last way only, and of more than 2,000 at once a sample.</li>
<li><strong>Left out:</strong> attacks on later days, restarts and zero-knowledge proofs, so strategies aimed at those find nothing to attack. To see which banks attacked, the run is repeated with honest banks in the attackers’ places, and their records and messages are compared. One run shows what can happen, not that nothing else can. Nothing leaves your browser.</li>
</ul></section>
</main>`;
