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

/** Returns the dataset of one line. Concordat's are solid and thick, and those of the alternatives are dashed. */
function lineDataset({ key, name, colour: own, point, amounts, isBand }, positions, describe) {
  const isOwn = key === 'bytes';
  return {
    label: name,
    data: amounts.flatMap((y, i) => (y > 0 ? [{ x: positions[i], y, text: describe(name, y, i) }] : [])),
    showLine: true,
    clip: false,
    borderColor: isBand ? `${colour(own)}66` : colour(own),
    borderWidth: isBand ? 9 : isOwn ? 2.5 : 1.5,
    borderDash: isOwn ? [] : [6, 4],
    pointStyle: point,
    pointRadius: isBand ? 9 : point === 'star' ? 7 : 4,
    pointBorderWidth: 1.5,
    pointBorderColor: colour(own),
    pointBackgroundColor: isBand ? 'transparent' : colour(own),
  };
}

/** Returns a dataset with a ring wherever one of Concordat's lines crosses that of a broadcast. */
function crossingsDataset(lines, positions) {
  const rings = lines
    .flatMap(({ crossings = [] }) => crossings)
    .map(({ index, share, bytes, text }) => ({
      x: positions[index] * (positions[index + 1] / positions[index]) ** share,
      y: bytes,
      text,
    }));
  return {
    label: 'Break-even',
    data: rings,
    clip: false,
    order: -1,
    pointRadius: 9,
    pointHoverRadius: 11,
    pointBorderWidth: 2,
    pointBorderColor: colour('ink'),
    pointBackgroundColor: 'transparent',
  };
}

function plot(figure, canvas) {
  const { title, values, labels, lines, range, measure } = figure;
  const positions = positionsOf(values);
  const text = measure === 'bytes' ? byteText : countText;
  const describe = (name, amount, i) => `${name}: ${text(amount)} (${title}: ${labels[i]})`;
  const datasets = [
    ...lines.map((line) => lineDataset(line, positions, describe)),
    crossingsDataset(lines, positions),
  ];
  // A tooltip does not wrap by itself, and must fit a phone.
  const label = ({ raw }) => raw.text.match(/\S.{0,38}(?= |$)/g);
  const measureAxis =
    measure === 'rounds'
      ? { ...gridAxis(text, { precision: 0 }), min: 0, suggestedMax: range[1], grace: '5%' }
      : { ...gridAxis(text, { autoSkip: false }), ...logarithmic(decades(range)) };
  return {
    height: canvas.closest('.plots') || innerWidth < 600 ? 280 : 380,
    type: 'scatter',
    data: { datasets },
    options: {
      layout: { padding: { right: 12 } },
      plugins: { tooltip: { callbacks: { label } } },
      scales: { x: settingAxis(figure, positions), y: measureAxis },
    },
  };
}

drawCharts(plot);
