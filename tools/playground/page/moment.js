/** Counts the entries of an ascending list that are at most `time`. */
export function countUpTo(times, time) {
  let low = 0;
  let high = times.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (times[middle] <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Returns the state of a recorded trace at a time: the banks, the honest banks' bytes by kind of message, the Byzantine banks' bytes, the position in
 * the narration and the network partition.
 */
export function momentOf(trace, time) {
  const chapter = trace.story.findLastIndex(({ at }) => at <= time);
  const leader = trace.story.findLast((entry) => entry.at <= time && 'leader' in entry)?.leader;
  const banks = Array.from({ length: trace.banks }, () => ({
    state: '–',
    decided: [],
    sent: 0,
    received: 0,
  }));
  for (const change of trace.changes) if (change.at <= time) Object.assign(banks[change.bank], change);
  for (const [index, bank] of banks.entries())
    bank.roles = [
      index === leader && 'leader',
      trace.byzantine.includes(index) && 'byzantine',
      bank.proven && 'caught',
      bank.done && 'done',
      bank.state === 'crashed' && 'crashed',
    ].filter(Boolean);
  const { arrives, from, to, kind, bytes } = trace.flights;
  const arrived = countUpTo(arrives, time);
  const kinds = trace.kinds.map(() => 0);
  let byzantineBytes = 0;
  for (let i = 0; i < arrived; i++) {
    if (trace.byzantine.includes(from[i])) byzantineBytes += bytes[i];
    else kinds[kind[i]] += bytes[i];
    banks[from[i]].sent += bytes[i];
    banks[to[i]].received += bytes[i];
  }
  const partition = trace.partitions.find(({ fromMs, untilMs }) => fromMs <= time && time < untilMs);
  return { chapter, banks, kinds, byzantineBytes, arrived, partition };
}
