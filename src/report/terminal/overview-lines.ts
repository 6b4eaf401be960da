import { LABEL_WIDTH, label, PAGE_WIDTH, wrapped } from '../text/layout.js';
import { byteSize } from '../text/numbers.js';
import type { Answer } from '../text/overview.js';
import type { Paint } from '../text/paint.js';
import { printable } from '../text/printable.js';

/** Returns the terminal lines of the answers of an overview, with an empty line between answers. */
export function overviewLines(answers: readonly Answer[], paint: Paint): string[] {
  return answers.flatMap((answer, i) => [...(i === 0 ? [] : ['']), ...answerLines(answer, paint)]);
}

const INDENT = ' '.repeat(LABEL_WIDTH);

function answerLines(answer: Answer, paint: Paint): string[] {
  const { root, details } = answer;
  return [
    ...headlineLines(answer, paint),
    ...barLines(answer, paint),
    ...details.flatMap((sentence) => label('', sentence, paint)),
    ...(root === undefined ? [] : label('Root hash', root, paint)),
  ];
}

function headlineLines({ topic, headline, tone }: Answer, paint: Paint): string[] {
  const start = `  ${paint.bold(topic.padEnd(LABEL_WIDTH - 2))}`;
  return wrapped(printable(headline), PAGE_WIDTH - LABEL_WIDTH).map(
    (line, i) => (i === 0 ? start : INDENT) + paint.bold(colourOf(tone, paint)(line)),
  );
}

/** Returns the function that colours a text of this tone. */
export const colourOf = (tone: Answer['tone'], paint: Paint): ((text: string) => string) =>
  ({ good: paint.green, odd: paint.yellow, bad: paint.red, plain: String })[tone];

/** The columns that a size such as `1.19 MB` takes at most. */
const SIZE_WIDTH = 7;

function barLines({ bars = [], tone }: Answer, paint: Paint): string[] {
  const nameWidth = Math.max(...bars.map(({ name }) => name.length));
  const most = Math.max(...bars.map(({ bytes }) => bytes));
  const width = PAGE_WIDTH - LABEL_WIDTH - nameWidth - SIZE_WIDTH - 3;
  return bars.map(({ name, bytes }, i) => {
    const colour = i === 0 ? colourOf(tone, paint) : paint.dim;
    const size = byteSize(bytes).padStart(SIZE_WIDTH);
    return `${INDENT}${name.padEnd(nameWidth)}  ${size} ${colour(bar((bytes / most) * width))}`;
  });
}

/** The characters that fill none to seven eighths of a column. */
const EIGHTHS = ['', '▏', '▎', '▍', '▌', '▋', '▊', '▉'];

/** Draws a bar to the nearest eighth of a column. It never vanishes. */
function bar(columns: number): string {
  const eighths = Math.max(1, Math.round(columns * 8));
  return '█'.repeat(Math.floor(eighths / 8)) + EIGHTHS[eighths % 8];
}
