/** Renders the sections of the operator page for the replicated log and the decisions. */

import { badge, remark, table } from '../../../node/operator/components.js';
import { type Html, html } from '../../../report/html/html.js';
import type { Section } from '../../../report/html/page-shell.js';
import { grouped } from '../../../report/text/numbers.js';
import { clipped } from '../../../report/text/printable.js';
import type { DecisionHost, HostedDecision } from './decision-host.js';
import type { ReplicaHost } from './replica-host.js';
import type { ReplicationAccess } from './replication-api.js';

/** The most open decisions that the page lists, and likewise the most final ones. */
const MAX_LISTED = 10;
const MAX_SUBJECT_LENGTH = 200;

/** Returns the sections of whatever runs now. */
export async function replicationSections(
  access: ReplicationAccess | 'unavailable' | null,
): Promise<Section[]> {
  if (!access || access === 'unavailable') return [];
  const { replica, decisions } = access;
  const sections: Section[] = [];
  if (replica) sections.push({ id: 'log', title: 'Replicated log', content: logSection(access, replica) });
  // The session may end during the call. The top of the page then gives the reason.
  const results = await decisions.list().catch(() => null);
  if (results) {
    sections.push({ id: 'decisions', title: 'Decisions', content: decisionsSection(decisions, results) });
  }
  return sections;
}

function logSection({ manifest, failure }: ReplicationAccess, { status, health }: ReplicaHost): Html {
  const cells = [
    failure ? badge('bad', 'stopped') : replicaBadge(status),
    manifest.banks[status.leader ?? -1]?.id ?? 'unknown',
    health.score === 100 ? '100' : `${health.score} (${health.lowest})`,
    grouped(status.applied),
    grouped(status.stable),
    grouped(status.pending.batches),
  ];
  return table(
    'This bank’s replica',
    ['State', 'Leader', 'Health', ['Last entry'], ['Last checkpoint'], ['Batches waiting']],
    [{ cells }],
  );
}

function replicaBadge(status: ReplicaHost['status']): Html {
  if (status.abstains) return badge('odd', 'rejoining after a lost store');
  if (status.joining || status.fetching !== null) return badge('odd', 'fetching the state');
  if (status.successor) return badge('odd', 'changing the manifest');
  if (status.role === 'electing') return badge('odd', 'changing the leader');
  return badge('good', 'voting');
}

function decisionsSection(host: DecisionHost, results: readonly HostedDecision[]): Html {
  const isSettled = ({ certificate, isContested }: HostedDecision) => certificate !== null && !isContested;
  // Questions that peers have only proposed come last, so that a flood of them hides no others.
  const open = results
    .filter((each) => !isSettled(each))
    .reverse()
    .sort((a, b) => Number(a.heardFrom !== null) - Number(b.heardFrom !== null));
  const settled = results.filter(isSettled).reverse();
  const rows = [...open.slice(0, MAX_LISTED), ...settled.slice(0, MAX_LISTED)].map((result) => ({
    cells: [
      html`<strong>${result.terms.id}</strong>`,
      clipped(result.terms.subject, MAX_SUBJECT_LENGTH),
      outcomeBadge(result),
      describeVotes(host, result),
    ],
  }));
  const listing =
    rows.length > 0 ? table('Decisions, open ones first', ['Id', 'Subject', 'Outcome', 'Votes'], rows) : '';
  const counts = `${grouped(open.length)} open, ${grouped(settled.length)} final.`;
  const rest = rows.length < results.length ? ' GET /decisions lists all.' : '';
  const loss = host.isLost
    ? ' This bank once lost its votes, so a first vote on a question needs neverVoted.'
    : '';
  return html`${listing}${remark(counts + rest + loss)}`;
}

function outcomeBadge({ outcome, certificate, isContested, attempt, invited }: HostedDecision): Html {
  if (isContested) return badge('bad', `${outcome}, but contested`);
  if (certificate) return badge(outcome === 'approved' ? 'good' : 'soft', outcome);
  return badge('odd', attempt < invited ? 'awaits this bank’s vote' : outcome);
}

function describeVotes(host: DecisionHost, result: HostedDecision): string {
  const { banks } = host.manifestOf(result);
  if (result.heardFrom !== null) return `first heard from ${banks[result.heardFrom]!.id}`;
  const votes = (result.certificate ?? result.votes).map(
    ({ bank, choice }) => `${banks[bank]!.id}: ${choice}`,
  );
  const faulty = result.proofs.map(({ first }) => `${banks[first.bank]!.id}: proven faulty`);
  const awaited = result.awaitsHandoverFrom.map((bank) => `${banks[bank]!.id}: handover awaited`);
  return [...votes, ...faulty, ...awaited].join(', ');
}
