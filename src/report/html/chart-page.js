// The part that all drawing scripts share. A page has it in front of its drawing script, in the same module.
// biome-ignore-all lint/correctness/noUnusedVariables: the drawing scripts use these names
const data = JSON.parse(document.getElementById('figures').textContent);
const root = document.documentElement;
const { Chart } = window;
Object.assign(Chart.defaults, { animation: false, maintainAspectRatio: false });
Chart.defaults.font.family = getComputedStyle(document.body).fontFamily;

/** Returns a colour of the style sheet. */
const colour = (name) => getComputedStyle(root).getPropertyValue(`--${name}`).trim();

/** Formats a positive number of bytes with three significant digits. */
function byteText(value) {
  const unit = Math.floor(Math.log10(value) / 3 + 1e-9);
  return `${Number((value / 1000 ** unit).toPrecision(3))} ${['B', 'kB', 'MB', 'GB', 'TB', 'PB'][unit]}`;
}

/** Returns an axis with grid lines, whose labels come from `callback`. `ticks` has further options for them. */
const gridAxis = (callback, ticks = {}, lineColour = colour('line')) => ({
  border: { display: false },
  grid: { color: lineColour, drawTicks: false },
  ticks: { color: colour('soft'), padding: 8, maxRotation: 0, callback, ...ticks },
});

/** Returns the consecutive powers of ten that enclose the positive values. */
function decades(values) {
  const low = Math.floor(Math.log10(Math.min(...values)));
  const high = Math.max(low + 1, Math.ceil(Math.log10(Math.max(...values))));
  return Array.from({ length: high - low + 1 }, (_, i) => 10 ** (low + i));
}

/** Returns a logarithmic scale with a tick at each value. It extends beyond them by the factor `margin`. */
const logarithmic = (values, margin = 1) => ({
  type: 'logarithmic',
  min: values[0] / margin,
  max: values.at(-1) * margin,
  afterBuildTicks: (axis) => {
    axis.ticks = values.map((value) => ({ value }));
  },
});

/**
 * Draws all charts, now and whenever the colours change. Returns a function that draws them again.
 * @param configure returns the configuration of a chart and its `height` in pixels, from its data and its canvas
 */
function drawCharts(configure) {
  const draw = () => {
    for (const canvas of document.querySelectorAll('canvas[data-figure]')) {
      Chart.getChart(canvas)?.destroy();
      const { height, ...configuration } = configure(data[canvas.dataset.figure], canvas);
      canvas.parentElement.style.height = `${height}px`;
      new Chart(canvas, configuration);
    }
  };
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', draw);
  // Print always uses the light colours.
  for (const event of ['beforeprint', 'afterprint']) {
    addEventListener(event, () => {
      root.toggleAttribute('data-print', event === 'beforeprint');
      draw();
    });
  }
  draw();
  return draw;
}
