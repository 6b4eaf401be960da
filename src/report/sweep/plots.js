// Runs in the page of a sweep. Plots bytes against one setting, from the page's JSON data.
const data = JSON.parse(document.getElementById('figures').textContent);
const root = document.documentElement;
const { Chart } = window;
const colour = (name) => getComputedStyle(root).getPropertyValue(`--${name}`).trim();
Chart.defaults.font.family = getComputedStyle(document.body).fontFamily;

/** The room that one label of the horizontal axis needs, in pixels. */
const LABEL_WIDTH = 46;

function size(value) {
  const unit = Math.floor(Math.log10(value) / 3 + 1e-9);
  return `${Number((value / 1000 ** unit).toPrecision(3))} ${['B', 'kB', 'MB', 'GB', 'TB', 'PB'][unit]}`;
}

const axis = (callback) => ({
  border: { display: false },
  grid: { color: colour('line'), drawTicks: false },
  ticks: { color: colour('soft'), padding: 8, maxRotation: 0, autoSkip: false, callback },
});

/** Returns a logarithmic axis between the powers of ten that enclose the range. */
function bytesAxis([least, most]) {
  const low = Math.floor(Math.log10(least));
  const high = Math.max(low + 1, Math.ceil(Math.log10(most)));
  return {
    ...axis(size),
    type: 'logarithmic',
    min: 10 ** low,
    max: 10 ** high,
    afterBuildTicks: (scale) => {
      scale.ticks = Array.from({ length: high - low + 1 }, (_, i) => ({ value: 10 ** (low + i) }));
    },
  };
}

/** Returns an axis with ticks at the measured values. Unless `isLinear`, it is logarithmic if they are positive and span a factor of ten. */
function settingAxis({ title, values, labels, isLinear }) {
  const isLogarithmic = !isLinear && values[0] > 0 && values.at(-1) >= 10 * values[0];
  const position = isLogarithmic ? Math.log : (value) => value;
  const span = position(values.at(-1)) - position(values[0]);
  return {
    ...axis((value) => labels[values.indexOf(value)]),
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

function plot(figure) {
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
  const label = ({ dataset, raw }) => `${dataset.label}: ${size(raw.y)} (${title}: ${raw.label})`;
  return {
    type: 'scatter',
    data: { datasets },
    options: {
      animation: false,
      maintainAspectRatio: false,
      layout: { padding: { right: 8 } },
      plugins: { tooltip: { callbacks: { label } } },
      scales: { x: settingAxis(figure), y: bytesAxis(range) },
    },
  };
}

function draw() {
  for (const canvas of document.querySelectorAll('canvas[data-figure]')) {
    Chart.getChart(canvas)?.destroy();
    canvas.parentElement.style.height = canvas.closest('.plots') ? '280px' : '380px';
    new Chart(canvas, plot(data[canvas.dataset.figure]));
  }
}

matchMedia('(prefers-color-scheme: dark)').addEventListener('change', draw);
for (const event of ['beforeprint', 'afterprint'])
  addEventListener(event, () => {
    root.toggleAttribute('data-print', event === 'beforeprint');
    draw();
  });
draw();
