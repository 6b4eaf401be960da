// Runs in a report page. Draws the charts with Chart.js from the page's JSON data, in the style sheet's colours.
// It follows chart-page.js, and uses its names.
Chart.defaults.normalized = true;

/** Returns a colour of the style sheet with the given opacity. All colours have the form #rrggbb. */
const faded = (name, opacity) =>
  colour(name) +
  Math.round(opacity * 255)
    .toString(16)
    .padStart(2, '0');
const decimal = (value, digits = 2) => value.toLocaleString('en', { maximumFractionDigits: digits });

/** Shortens a name to a fifth of the chart's width, so that the chart stays legible on a phone. */
function shortened(name, width) {
  const most = Math.max(8, Math.floor(width / 5 / 7));
  const points = [...name];
  return points.length > most ? `${points.slice(0, most - 1).join('')}…` : name;
}

/** Returns the height of one bank's row. It shrinks so that a hundred banks still fit one chart. */
const rowHeight = (rows) => (rows <= 6 ? 46 : rows <= 16 ? 34 : rows <= 40 ? 16 : rows <= 128 ? 8 : 5);

/** The vertical distance in pixels that two row names need so as not to overlap. */
const NAME_HEIGHT = 14;

/**
 * Returns the rows to label, as many as fit: first those of banks with a state mark, then others from the
 * top.
 */
function namedRows(marks, row) {
  const apart = Math.ceil(NAME_HEIGHT / row);
  const named = [];
  const marked = [...marks.keys()].filter((i) => marks[i] !== '');
  for (const i of [...marked, ...marks.keys()]) {
    if (named.every((other) => Math.abs(other - i) >= apart)) named.push(i);
  }
  return named.sort((a, b) => a - b);
}

/**
 * Returns a vertical axis with one row per name, each `row` pixels high. `marks` has each row's state mark,
 * or ''.
 */
function rowAxis(names, row, marks = names.map(() => ''), strong = () => false) {
  return {
    type: 'linear',
    min: -0.7,
    max: names.length - 0.3,
    reverse: true,
    border: { display: false },
    grid: { color: faded('line', 0.6), drawTicks: false },
    afterBuildTicks: (axis) => {
      axis.ticks = namedRows(marks, row).map((value) => ({ value }));
    },
    ticks: {
      autoSkip: false,
      padding: marks.some((mark) => mark !== '') ? MARK_WIDTH : 8,
      color: ({ tick }) => colour(strong(tick.value) ? 'ink' : 'soft'),
      callback(value) {
        return shortened(names[value] ?? '', this.chart.width);
      },
    },
  };
}

/**
 * The width in pixels of the gap between the names and the plot. State marks go there, also in unlabelled
 * rows.
 */
const MARK_WIDTH = 22;
/** The colours of the marks, as in the terminal. */
const MARK_COLOURS = { '✘': 'red', '≠': 'amber', '…': 'amber', '·': 'soft' };

const rowMarks = (marks, row) => ({
  id: 'rowMarks',
  afterDraw({ ctx, chartArea, scales }) {
    ctx.save();
    ctx.textAlign = 'center';
    ctx.textBaseline = 'middle';
    for (const [i, mark] of marks.entries()) {
      if (mark === '') continue;
      // The dot of a silent bank is small in every font.
      const size = Math.min(13, row + 3) * (mark === '·' ? 1.8 : 1);
      ctx.font = `bold ${size}px ${Chart.defaults.font.family}`;
      ctx.fillStyle = colour(MARK_COLOURS[mark] ?? 'ink');
      ctx.fillText(mark, chartArea.left - MARK_WIDTH / 2, scales.y.getPixelForValue(i));
    }
    ctx.restore();
  },
});

/** Returns an axis of a stacked bar chart, without grid lines. `ticks` has further options for its labels. */
const stackedAxis = (ticks) => ({
  stacked: true,
  border: { display: false },
  grid: { display: false },
  ticks: { color: colour('soft'), ...ticks },
});

/** Returns an axis with faint grid lines. */
const faintAxis = (callback, ticks) => gridAxis(callback, ticks, faded('line', 0.8));

/**
 * The width in pixels that a label such as `10 kB` needs on the axis, allowing for spacing and the row names.
 */
const SIZE_WIDTH = 80;

function byteAxis(sizes) {
  // Every grid line is kept, so that each is ten times the previous one. Only crowded labels are skipped.
  function label(value, i, { length }) {
    const every = Math.ceil((length * SIZE_WIDTH) / this.chart.width);
    return i % every === 0 ? byteText(value) : '';
  }
  return {
    ...faintAxis(label, { autoSkip: false }),
    ...logarithmic(decades(sizes.filter((size) => size > 0))),
  };
}

/** Returns tooltip options whose text comes from `linesOf`. */
const tooltip = (linesOf) => ({
  displayColors: false,
  backgroundColor: colour('ink'),
  titleColor: colour('card'),
  bodyColor: colour('card'),
  padding: 10,
  callbacks: { title: () => '', label: ({ dataset, dataIndex }) => linesOf(dataset, dataIndex) },
});

/**
 * Returns a plugin that draws a dashed vertical line at the bytes of each baseline, such as naive broadcast.
 */
const references = (lines) => ({
  id: 'references',
  beforeDatasetsDraw({ ctx, chartArea, scales }) {
    ctx.save();
    ctx.setLineDash([5, 4]);
    ctx.lineWidth = 1.5;
    for (const { bytes, colour: name } of lines) {
      const x = scales.x.getPixelForValue(bytes);
      ctx.strokeStyle = colour(name);
      ctx.beginPath();
      ctx.moveTo(x, chartArea.top);
      ctx.lineTo(x, chartArea.bottom);
      ctx.stroke();
    }
    ctx.restore();
  },
});

/** A plugin that labels each point on its right, or on its left near the edge. */
const labels = {
  id: 'labels',
  afterDatasetsDraw(chart) {
    const { ctx } = chart;
    ctx.save();
    ctx.font = `12px ${Chart.defaults.font.family}`;
    ctx.textBaseline = 'middle';
    const points = chart.getDatasetMeta(0).data;
    for (const [i, { x, y }] of points.entries()) {
      const text = chart.data.datasets[0].texts[i];
      const width = ctx.measureText(text).width;
      const left = x + 12 + width > chart.width ? x - 12 - width : x + 12;
      ctx.fillStyle = colour('card');
      ctx.fillRect(left - 3, y - 8, width + 6, 16);
      ctx.fillStyle = colour('soft');
      ctx.fillText(text, left, y);
    }
    ctx.restore();
  },
};

/** Configures the chart of messages by bank and time. If `linked`, lines lead from sender to receiver. */
function timeline({ names, marks, deltaMs, endMs, linked, steps, flows }) {
  const row = rowHeight(names.length);
  const largest = Math.max(1, ...flows.map(([, , , , , , bytes]) => Math.log10(1 + bytes)));
  const room = Math.min(row * 0.42, root.clientWidth < 600 ? 5 : 7);
  const dot = (bytes) => Math.max(1.2, (room * Math.log10(1 + bytes)) / largest);
  const dense = flows.length > 400;
  const datasets = [...new Set(steps.map(({ phase }) => phase))].filter(isShown).map((phase) => {
    const own = flows.filter(([step]) => steps[step].phase === phase);
    const gap = { x: Number.NaN, y: Number.NaN };
    return {
      own,
      data: own.flatMap(([, from, to, sent, arrived]) => [
        { x: sent / deltaMs, y: from },
        { x: arrived / deltaMs, y: linked ? to : from },
        gap,
      ]),
      showLine: true,
      spanGaps: false,
      borderColor: faded(phase, linked ? (dense ? 0.35 : 0.6) : 0.32),
      borderWidth: linked ? 1.25 : Math.max(2, row * 0.35),
      backgroundColor: faded(phase, linked ? 1 : 0.75),
      pointBorderWidth: 0,
      // The dot is at the receiver, or at the sender if the chart does not show individual receivers.
      pointRadius: ({ dataIndex: i }) => (i % 3 === (linked ? 1 : 0) ? dot(own[Math.floor(i / 3)][6]) : 0),
      pointHitRadius: 4,
      pointHoverRadius: ({ dataIndex: i }) =>
        i % 3 === (linked ? 1 : 0) ? dot(own[Math.floor(i / 3)][6]) + 2 : 0,
    };
  });
  const linesOf = ({ own }, i) => {
    const [step, from, to, sent, arrived, messages, bytes] = own[Math.floor(i / 3)];
    const receiver = to < 0 ? 'several banks' : names[to];
    return [
      `${steps[step].name}: ${names[from]} → ${receiver}`,
      `sent at ${decimal(sent / deltaMs)} Δ, arrived by ${decimal(arrived / deltaMs)} Δ`,
      `${decimal(bytes)} bytes in ${decimal(messages)} ${messages === 1 ? 'message' : 'messages'}`,
    ];
  };
  return {
    height: 62 + row * names.length,
    type: 'scatter',
    data: { datasets },
    plugins: [rowMarks(marks, row)],
    options: {
      interaction: { mode: 'nearest', intersect: true },
      scales: {
        x: {
          type: 'linear',
          min: 0,
          max: Math.max(1, Math.ceil((endMs / deltaMs) * 2 + 0.1) / 2),
          ...faintAxis((value) => decimal(value)),
          title: {
            display: true,
            text: `time since the epoch began, in Δ of ${decimal(deltaMs)} ms`,
            color: colour('soft'),
          },
        },
        y: rowAxis(names, row, marks),
      },
      plugins: { tooltip: { ...tooltip(linesOf), filter: (_, index) => index === 0 } },
    },
  };
}

/**
 * Configures the chart of keys by class: one bar for all keys, and an enlarged one for those not unanimous.
 */
function keys({ bars, parts }) {
  return {
    height: 46 + 46 * bars.length,
    type: 'bar',
    data: {
      labels: bars,
      datasets: parts.map(({ shares, colour: name, texts }) => ({
        data: shares,
        texts,
        backgroundColor: colour(name),
        borderColor: colour('card'),
        borderWidth: { left: 0, right: 2 },
        borderSkipped: false,
        barThickness: 26,
      })),
    },
    options: {
      indexAxis: 'y',
      scales: {
        x: {
          ...stackedAxis({ callback: (value) => `${value} %`, maxRotation: 0, padding: 4 }),
          min: 0,
          max: 100,
        },
        y: stackedAxis(),
      },
      plugins: { tooltip: tooltip(({ texts }, i) => texts[i]) },
    },
  };
}

const STEP_HEIGHT = 26;

/** Configures the chart of bytes by message type, on a logarithmic axis with the baselines. */
function steps({ rows, lines }) {
  return {
    height: 40 + STEP_HEIGHT * rows.length,
    type: 'scatter',
    data: {
      datasets: [
        {
          data: rows.map(({ bytes }, y) => ({ x: bytes, y })),
          texts: rows.map(({ text }) => text),
          tooltips: rows.map((row) => row.tooltip),
          backgroundColor: rows.map(({ colour: name }) => colour(name)),
          pointRadius: 6,
          pointHoverRadius: 7,
          pointBorderWidth: 0,
        },
      ],
    },
    plugins: [references(lines), labels],
    options: {
      layout: { padding: { right: 64 } },
      scales: {
        x: byteAxis([...rows.map(({ bytes }) => bytes), ...lines.map(({ bytes }) => bytes)]),
        y: rowAxis(
          rows.map(({ name }) => name),
          STEP_HEIGHT,
          undefined,
          (i) => i === 0,
        ),
      },
      plugins: { tooltip: tooltip(({ tooltips }, i) => tooltips[i]) },
    },
  };
}

/** Configures the chart of bytes by bank, with naive broadcast and the lower bound. */
function banks({ names, marks, series }) {
  const row = Math.min(28, rowHeight(names.length));
  return {
    height: 40 + row * names.length,
    type: 'scatter',
    plugins: [rowMarks(marks, row)],
    data: {
      datasets: series.map(({ sizes, tooltips, colour: name, point }) => ({
        data: sizes.flatMap((x, y) => (x > 0 ? [{ x, y }] : [])),
        tooltips: tooltips.filter((_, i) => sizes[i] > 0),
        backgroundColor: colour(name),
        pointStyle: point,
        pointRadius: Math.min(6, Math.max(2.5, row * 0.4)),
        pointHoverRadius: 7,
        pointBorderWidth: 0,
      })),
    },
    options: {
      layout: { padding: { right: 16 } },
      scales: { x: byteAxis(series.flatMap(({ sizes }) => sizes)), y: rowAxis(names, row, marks) },
      plugins: { tooltip: tooltip(({ tooltips }, i) => tooltips[i]) },
    },
  };
}

const FIGURES = { timeline, keys, steps, banks };
const isShown = (phase) => document.querySelector(`[data-phase="${phase}"][aria-pressed="true"]`) !== null;
const draw = drawCharts((figure, { dataset }) => FIGURES[dataset.figure](figure));

// The legend's buttons are hidden in the markup, because they do nothing without this script.
for (const legend of document.querySelectorAll('.legend[hidden]')) legend.hidden = false;
for (const button of document.querySelectorAll('[data-phase]')) {
  button.addEventListener('click', () => {
    button.setAttribute('aria-pressed', String(button.getAttribute('aria-pressed') !== 'true'));
    draw();
  });
}
