// Runs in the page of a sweep. Plots bytes, messages or delays against one setting, from the page's JSON data.
// It follows chart-page.js, and uses its names.

/** The room that one label of the horizontal axis needs, in pixels. */
const LABEL_WIDTH = 46;

/** Returns where ascending values lie on a logarithmic axis. Zero has no logarithm, so it stands one average step before the others. */
function positionsOf(values) {
  if (values[0] > 0) return values;
  const positive = values.slice(1);
  const step = positive.length > 1 ? (positive.at(-1) / positive[0]) ** (1 / (positive.length - 1)) : 10;
  return [positive[0] / step, ...positive];
}

/** Returns a logarithmic axis with ticks at the positions of the measured values. */
function settingAxis({ title, values, labels }, positions) {
  const span = Math.log(positions.at(-1) / positions[0]);
  const text = `${title} (log scale${values[0] > 0 ? '' : ', except 0'})`;
  return {
    ...gridAxis((position) => labels[positions.indexOf(position)], { autoSkip: false }),
    ...logarithmic(positions),
    title: { display: true, text, color: colour('soft') },
    afterBuildTicks: (scale) => {
      // A value gets no tick if its label would overlap the one after it.
      const gap = (span * LABEL_WIDTH) / Math.max(LABEL_WIDTH, scale.chart.width - 90);
      const kept = [positions.at(-1)];
      for (const position of positions.toReversed()) {
        if (Math.log(kept[0] / position) >= gap) kept.unshift(position);
      }
      scale.ticks = kept.map((value) => ({ value }));
    },
  };
}

const countText = (count) => count.toLocaleString('en-US');

function plot(figure, canvas) {
  const { title, values, labels, lines, range, measure } = figure;
  const positions = positionsOf(values);
  const text = measure === 'bytes' ? byteText : countText;
  const datasets = lines.map(({ key, name, colour: own, point, amounts, dash = [] }) => ({
    label: name,
    data: amounts.flatMap((y, i) => (y > 0 ? [{ x: positions[i], y, label: labels[i] }] : [])),
    showLine: true,
    clip: false,
    borderColor: colour(own),
    backgroundColor: colour(own),
    borderWidth: key === 'bytes' ? 3 : 1.5,
    borderDash: key === 'lowerBoundBytes' ? [5, 4] : dash,
    pointStyle: point,
    pointRadius: 4,
  }));
  const label = ({ dataset, raw }) => `${dataset.label}: ${text(raw.y)} (${title}: ${raw.label})`;
  const measureAxis =
    measure === 'rounds'
      ? { ...gridAxis(text, { precision: 0 }), min: 0, suggestedMax: range[1], grace: '5%' }
      : { ...gridAxis(text, { autoSkip: false }), ...logarithmic(decades(range)) };
  return {
    height: canvas.closest('.plots') || innerWidth < 600 ? 280 : 380,
    type: 'scatter',
    data: { datasets },
    options: {
      layout: { padding: { right: 8 } },
      plugins: { tooltip: { callbacks: { label } } },
      scales: { x: settingAxis(figure, positions), y: measureAxis },
    },
  };
}

drawCharts(plot);
