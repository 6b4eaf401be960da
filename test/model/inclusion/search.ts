import type { PairState, PairWorld } from './pair.js';

export interface PairSearchResult {
  readonly states: number;
  /** A shortest run to a violation, or null if there is none. */
  readonly found: { readonly actions: readonly string[]; readonly violation: string } | null;
}

/** Visits every reachable state of the two honest banks, breadth first, until it finds a violation. */
export function search(world: PairWorld): PairSearchResult {
  const seen = new Set([keyOf(world.initial)]);
  let layer: { readonly pair: PairState; readonly path: Path | null }[] = [
    { pair: world.initial, path: null },
  ];
  while (layer.length > 0) {
    const next: typeof layer = [];
    for (const { pair, path } of layer) {
      for (const { action, next: to, violation } of world.transitions(pair)) {
        if (violation)
          return { states: seen.size, found: { actions: actionsOf({ action, before: path }), violation } };
        const name = keyOf(to);
        if (seen.has(name)) continue;
        seen.add(name);
        next.push({ pair: to, path: { action, before: path } });
      }
    }
    layer = next;
  }
  return { states: seen.size, found: null };
}

interface Path {
  readonly action: string;
  readonly before: Path | null;
}

function actionsOf(end: Path): string[] {
  const actions: string[] = [];
  for (let at: Path | null = end; at; at = at.before) actions.unshift(at.action);
  return actions;
}

/** Returns a key that is equal for equal states, whatever the order of the messages in flight. */
function keyOf({ since, drafts, mail, h, b }: PairState): string {
  const flags = (list: readonly boolean[]): string => list.map(Number).join('');
  const inFlight = mail.map(({ to, what, slot, left }) => `${to}${what[0]}${slot}${left}`).sort();
  const ofH = `${+h.begun}${flags(h.accepted)}${h.attestIn},${+h.hasRequest}${+h.hasForwarded}${h.waits}|${flags(h.acknowledged)}`;
  const ofB = `${+b.begun}${+b.gaveUp}${flags(b.accepted)}${b.waits}|${flags(b.acknowledged)}${flags(b.asked)}${b.early},${b.earlyNotice}`;
  return `${since}/${drafts.map((kind) => (kind ? kind.length : 0))}/${inFlight.join()}/${ofH}/${ofB}`;
}
