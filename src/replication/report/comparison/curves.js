// Runs in a comparison page. Plots each measure against the number of banks, from the page's JSON data.
const data = JSON.parse(document.getElementById('figures').textContent);
const root = document.documentElement;
const { Chart } = window;
const colour = (name) => getComputedStyle(root).getPropertyValue(`--${name}`).trim();
Chart.defaults.font.family = getComputedStyle(document.body).fontFamily;

/** Returns the consecutive powers of ten that enclose the values, as ticks for a logarithmic axis. */
function decades(values) {
  const low = Math.floor(Math.log10(Math.min(...values)));
  const high = Math.max(low + 1, Math.ceil(Math.log10(Math.max(...values))));
  return Array.from({ length: high - low + 1 }, (_, i) => 10 ** (low + i));
}

const logarithmic = (values, margin) => ({
  type: 'logarithmic',
  min: values[0] / margin,
  max: values.at(-1) * margin,
  afterBuildTicks: (axis) => {
    axis.ticks = values.map((value) => ({ value }));
  },
});

const axis = (callback) => ({
  border: { display: false },
  grid: { color: colour('line'), drawTicks: false },
  ticks: { color: colour('soft'), padding: 8, maxRotation: 0, callback },
});

const count = (value) => value.toLocaleString('en');
function size(value) {
  const unit = Math.floor(Math.round(Math.log10(value)) / 3);
  return `${value / 1000 ** unit} ${['B', 'kB', 'MB', 'GB', 'TB'][unit]}`;
}

function curves({ banks, series, isLinear, isBytes }) {
  const points = (values) => values.flatMap((y, i) => (y > 0 ? [{ x: banks[i], y }] : []));
  const datasets = series.flatMap(({ name, colour: own, point, measured, textbook }) => {
    const line = { showLine: true, borderColor: colour(own), backgroundColor: colour(own), clip: false };
    return [
      { ...line, label: name, data: points(measured), borderWidth: 2, pointStyle: point, pointRadius: 4 },
      {
        ...line,
        label: `${name}, textbook`,
        data: points(textbook),
        borderWidth: 1,
        borderDash: [5, 4],
        pointRadius: 0,
      },
    ];
  });
  const values = datasets.flatMap((set) => set.data.map(({ y }) => y));
  const label = ({ dataset, raw }) => `${dataset.label}: ${count(raw.y)} among ${raw.x} banks`;
  return {
    type: 'scatter',
    data: { datasets },
    options: {
      animation: false,
      maintainAspectRatio: false,
      plugins: { tooltip: { callbacks: { label } } },
      scales: {
        x: {
          ...axis(count),
          ...logarithmic(banks, 1.1),
          title: { display: true, text: 'banks', color: colour('soft') },
        },
        y: {
          ...axis(isBytes ? size : count),
          ...(isLinear ? { min: 0, grace: 1 } : logarithmic(decades(values), 1)),
        },
      },
    },
  };
}

function draw() {
  for (const canvas of document.querySelectorAll('canvas[data-figure]')) {
    Chart.getChart(canvas)?.destroy();
    canvas.parentElement.style.height = '260px';
    new Chart(canvas, curves(data[canvas.dataset.figure]));
  }
}

matchMedia('(prefers-color-scheme: dark)').addEventListener('change', draw);
for (const event of ['beforeprint', 'afterprint'])
  addEventListener(event, () => {
    root.toggleAttribute('data-print', event === 'beforeprint');
    draw();
  });
draw();
