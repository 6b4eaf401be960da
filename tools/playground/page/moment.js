/** How many of these ascending numbers are at most `time`. */
export function countUpTo(times, time) {
  let [low, high] = [0, times.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (times[middle] <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** How things stand in a film at a time: each bank, the bytes of each kind, the place in the story, the network. */
export function momentOf(film, time) {
  const chapter = film.story.findLastIndex(({ at }) => at <= time);
  const leader = film.story.findLast((told) => told.at <= time && 'leader' in told)?.leader;
  const banks = Array.from({ length: film.banks }, () => ({ state: '–', decided: [], sent: 0, received: 0 }));
  for (const change of film.changes) if (change.at <= time) Object.assign(banks[change.bank], change);
  for (const [index, bank] of banks.entries())
    bank.roles = [
      index === leader && 'leader',
      film.liars.includes(index) && 'liar',
      bank.proven && 'caught',
      bank.done && 'done',
      bank.state === 'crashed' && 'crashed',
    ].filter(Boolean);
  const { arrives, from, to, kind, bytes } = film.flights;
  const arrived = countUpTo(arrives, time);
  const kinds = film.kinds.map(() => 0);
  for (let i = 0; i < arrived; i++) {
    kinds[kind[i]] += bytes[i];
    banks[from[i]].sent += bytes[i];
    banks[to[i]].received += bytes[i];
  }
  const partition = film.partitions.find(({ fromMs, untilMs }) => fromMs <= time && time < untilMs);
  return { chapter, banks, kinds, arrived, partition };
}
