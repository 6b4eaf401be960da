// Runs in the page of a sweep. Plots bytes against one setting, from the page's JSON data.
// It follows chart-page.js, and uses its names.

Chart.defaults.font.family = getComputedStyle(document.body).fontFamily;

/** The room that one label of the horizontal axis needs, in pixels. */
const LABEL_WIDTH = 46;

/** Returns an axis with ticks at the measured values. Unless `isLinear`, it is logarithmic if they are positive and span a factor of ten. */
function settingAxis({ title, values, labels, isLinear }) {
  const isLogarithmic = !isLinear && values[0] > 0 && values.at(-1) >= 10 * values[0];
  const position = isLogarithmic ? Math.log : (value) => value;
  const span = position(values.at(-1)) - position(values[0]);
  return {
    ...gridAxis((value) => labels[values.indexOf(value)], { autoSkip: false }),
    type: isLogarithmic ? 'logarithmic' : 'linear',
    min: values[0],
    max: values.at(-1),
    title: { display: true, text: isLogarithmic ? `${title} (log scale)` : title, color: colour('soft') },
    afterBuildTicks: (scale) => {
      // A value gets no tick if its label would overlap the one before it.
      const gap = (span * LABEL_WIDTH) / Math.max(LABEL_WIDTH, scale.chart.width - 90);
      const kept = [values[0]];
      for (const value of values) if (position(value) - position(kept.at(-1)) >= gap) kept.push(value);
      scale.ticks = kept.map((value) => ({ value }));
    },
  };
}

function plot(figure, canvas) {
  const { title, values, labels, lines, range } = figure;
  const datasets = lines.map(({ key, name, colour: own, point, bytes }) => ({
    label: name,
    data: bytes.flatMap((y, i) => (y > 0 ? [{ x: values[i], y, label: labels[i] }] : [])),
    showLine: true,
    clip: false,
    borderColor: colour(own),
    backgroundColor: colour(own),
    borderWidth: key === 'bytes' ? 3 : 1.5,
    borderDash: key === 'lowerBoundBytes' ? [5, 4] : [],
    pointStyle: point,
    pointRadius: 4,
  }));
  const label = ({ dataset, raw }) => `${dataset.label}: ${byteText(raw.y)} (${title}: ${raw.label})`;
  const bytesAxis = { ...gridAxis(byteText, { autoSkip: false }), ...logarithmic(decades(range)) };
  return {
    height: canvas.closest('.plots') ? 280 : 380,
    type: 'scatter',
    data: { datasets },
    options: {
      layout: { padding: { right: 8 } },
      plugins: { tooltip: { callbacks: { label } } },
      scales: { x: settingAxis(figure), y: bytesAxis },
    },
  };
}

drawCharts(plot);
