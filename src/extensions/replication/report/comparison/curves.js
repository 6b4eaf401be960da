// Runs in a comparison page. Plots each measure against the number of banks, from the page's JSON data.
// It follows chart-page.js, and uses its names.

const count = (value) => value.toLocaleString('en');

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
    height: 260,
    type: 'scatter',
    data: { datasets },
    options: {
      plugins: { tooltip: { callbacks: { label } } },
      scales: {
        x: {
          ...gridAxis(count),
          ...logarithmic(banks, 1.1),
          title: { display: true, text: 'banks', color: colour('soft') },
        },
        y: {
          ...gridAxis(isBytes ? byteText : count),
          ...(isLinear ? { min: 0, grace: 1 } : logarithmic(decades(values))),
        },
      },
    },
  };
}

drawCharts(curves);
