import { readFileSync } from 'node:fs';
import { html, trusted } from '../../report/html/html.js';
import { hashSource, scriptText } from '../../report/html/scripts.js';
import { STYLE } from '../../report/html/style.js';

/** The style of reports, extended for a live page. */
const PAGE_STYLE = html`${STYLE}
header { display: flex; align-items: center; gap: .5rem; padding-top: 1rem; min-height: 3.2rem; font-size: .9rem; }
header b { margin-right: auto; letter-spacing: .09em; text-transform: uppercase; color: var(--soft); }
header button { background: var(--card); }
.unseen { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%); white-space: nowrap; }
.scroll { position: relative; }
.title { display: flex; flex-wrap: wrap; align-items: center; gap: .3rem 1rem; margin: 1rem 0 .3rem; } .title h1 { margin: 0; }
#node { outline: none; overflow-wrap: anywhere; } #node[data-stale] { filter: grayscale(1); }
#alarm:not(:empty), .callout { margin: .8rem 0 0; padding: .6rem 1rem; background: var(--card);
  border: 1px solid var(--red); border-left-width: .35rem; border-radius: .4rem; }
#alarm { margin: 0; position: sticky; top: .5rem; z-index: 2; }
#entry { max-width: 30rem; margin: 12vh auto; } #entry label { display: block; font-weight: 600; }
#entry input { width: 100%; margin: .3rem 0 1rem; padding: .5rem .7rem; border-color: var(--soft); }
button.main { background: var(--blue); border-color: var(--blue); color: var(--card); font-weight: 600; padding: .4rem 1rem; }
button.link { border: 0; background: none; color: var(--blue); text-align: left; padding: 0; min-height: 24px;
  margin-right: .8rem; text-decoration: underline; text-underline-offset: .2em; }
button[aria-disabled="true"] { background: none; border-color: var(--line); color: var(--soft); cursor: default; }
.actions { display: flex; flex-wrap: wrap; align-items: center; gap: .5rem .8rem; margin: 1rem 0 0; font-size: .9rem; }
.steps { display: grid; grid-auto-flow: column; grid-auto-columns: 1fr; gap: .4rem; list-style: none; margin: 1rem 0; padding: 0; }
.steps li { border: 0 solid var(--line); border-top-width: .35rem; padding-top: .5rem; color: var(--soft); font-size: .85rem; }
.steps b { display: block; font-size: .95rem; } .steps .done { border-color: var(--green); } .steps .done b { color: var(--ink); }
.steps [aria-current] { border-color: var(--blue); } .steps [aria-current] b { color: var(--blue); }
.steps .held { border-color: var(--red); } .steps .held b { color: var(--red); }
#ledger th { white-space: normal; } #ledger :is(th, td):not([data-title="Key"], [data-title="Agreed"]) { overflow-wrap: break-word; }
section div > p.soft { margin: .9rem 0 0; font-size: .9rem; }
section > p.soft:nth-child(2) { margin: 0; } td, td:first-child { min-width: 4rem; vertical-align: baseline; }
time { white-space: nowrap; font-variant-numeric: tabular-nums; }
dialog { max-width: min(28rem, 90vw); padding: 1.4rem; background: var(--card); color: var(--ink); border: 1px solid var(--line); border-radius: .6rem; }
@media (min-width: 60rem) { .number + :not(.number) { padding-left: 2rem; } td[data-title="Key"] { min-width: 10.5rem; }
  #ledger [data-title="Agreed"] { min-width: 7rem; } }
#working { width: 40rem; max-width: 94vw; overflow-wrap: anywhere; } #work-signed, #work-said { margin-top: .8rem; font-weight: 600; } #work-title { outline: none; }
#working { padding-bottom: 0; scroll-padding-bottom: 7rem; }
#work-foot { position: sticky; bottom: 0; margin-top: 1rem; padding-bottom: 1rem; background: var(--card); border-top: 1px solid var(--line); }
#working ul, #ledger ul { margin: .3rem 0; padding-left: 1.2rem; font-size: .9rem; } #working h3, #ledger h3 { margin: 1rem 0 0; }
#working .sides { padding: 0; } button.entry { display: block; font-size: .8rem; font-weight: 400; }
#working select { font: inherit; padding: .25rem; }
#breaks h3 { margin: 1.2rem 0 .4rem; } .cause { margin: .8rem 0 0; }
label.wide { display: block; margin-top: .8rem; font-size: .9rem; } label.wide input { display: block; width: 100%; }
.filters { margin-bottom: .8rem; } .filters [aria-pressed="true"] { background: var(--blue); border-color: var(--blue); color: var(--card); }
dialog::backdrop { background: rgb(0 0 0 / .55); }
@media screen and (max-width: 40rem) {
  header b { letter-spacing: 0; text-transform: none; } header button { padding-inline: .4rem; font-size: .8rem; }
  time { white-space: normal; } .stacks td[data-title] { grid-template-columns: 5.5rem 1fr; }
  #epochs .scroll { max-height: 34rem; }
  .steps { grid-auto-flow: row; } .steps li { border-width: 0 0 0 .35rem; padding: 0 0 0 .7rem; }
  .stacks thead { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%); }
}
`;

/**
 * Returns the operator page without its content, and the page's content security policy. It reveals nothing
 * about the node, because it is served before sign-in.
 */
export function operatorShell(): { readonly body: string; readonly policy: string } {
  const parts = ['./live.js', './live-dialog.js'].map((name) =>
    readFileSync(new URL(name, import.meta.url), 'utf8'),
  );
  const script = scriptText(parts.join(''));
  const page = html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Concordat</title>
<style>${PAGE_STYLE}</style>
</head>
<body>
<header><b>Concordat</b><button id="pause" hidden>Pause updates</button><button id="leave" hidden>Sign out</button></header>
<main>
<noscript><p class="callout">This page needs JavaScript.</p></noscript>
<p id="alarm" role="alert"></p>
<p id="spoken" role="status" class="unseen"></p>
<section id="entry" hidden><form>
<h1>Your bank’s node</h1>
<p class="soft" id="hint">The token is in the file that <code>http.tokenFile</code> of the node’s configuration names. \
It is kept for this tab alone.</p>
<label for="token">Token</label><input id="token" type="password" autocomplete="off" aria-describedby="hint" required>
<button class="main">Sign in</button>
</form></section>
<div id="node" tabindex="-1"></div>
<dialog id="confirm" aria-labelledby="confirm-title" aria-describedby="confirm-text">
<h2 id="confirm-title">Ask the banks to begin?</h2>
<p id="confirm-text">When enough banks ask, this bank’s export is read and reconciled, and records in dispute are opened to the others.</p>
<div class="actions"><button id="cancel">Cancel</button><button id="asks" class="main">Ask</button></div>
</dialog>
<dialog id="working" aria-labelledby="work-title"><div id="work-body"></div>\
<div id="work-foot"><p id="work-signed" role="status" class="good"></p><p id="work-said" role="alert"></p><button id="done">Close</button></div></dialog>
</main>
<script type="module">${trusted(script)}</script>
</body>
</html>
`;
  return {
    body: page.markup,
    policy: [
      `default-src 'none'; script-src ${hashSource(script)}; style-src ${hashSource(PAGE_STYLE.markup)};`,
      "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
    ].join(' '),
  };
}
