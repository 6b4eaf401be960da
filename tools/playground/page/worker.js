// The simulator's worker. It receives a scenario, and posts progress, four recorded traces and the bytes of a later day.
// The page stops it by terminating it.
import { nobleBls } from '../../../src/crypto/bls/noble.js';
import { laterDay } from '../play/later-day.js';
import { play } from '../play/play.js';

const PROGRESS_MS = 200;
let postedAt = 0;

function onProgress(progress) {
  if (performance.now() - postedAt < PROGRESS_MS) return;
  postedAt = performance.now();
  postMessage({ progress });
}

addEventListener('message', ({ data: scenario }) => {
  for (const trace of play(scenario, nobleBls, onProgress))
    postMessage(
      { trace },
      [trace.stops, ...Object.values(trace.flights)].map(({ buffer }) => buffer),
    );
  postMessage({ day: laterDay(scenario, nobleBls, onProgress), done: true });
});
