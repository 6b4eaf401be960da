// The simulator's thread: a scenario in, progress and four films out. It is stopped by being ended.
import { nobleBls } from '../../../src/crypto/bls/bls-noble.js';
import { play } from '../play/play.js';

const PROGRESS_MS = 200;
let toldAt = 0;

function onProgress(progress) {
  if (performance.now() - toldAt < PROGRESS_MS) return;
  toldAt = performance.now();
  postMessage({ progress });
}

addEventListener('message', ({ data: scenario }) => {
  for (const film of play(scenario, nobleBls, onProgress))
    postMessage(
      { film },
      [film.stops, ...Object.values(film.flights)].map(({ buffer }) => buffer),
    );
  postMessage({ done: true });
});
