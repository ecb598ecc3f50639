// The order in which people expect node names: p2 before p10, and sequential nodes by their sequence numbers.

/** Maximum length of the child name in a paging cursor, which has to fit in a URL. */
export const cursorNameMax = 1000;

const isDigit = (code: number): boolean => code >= 0x30 && code <= 0x39;

/** The sequence number of a name, or -1. The negative numbers after an overflow follow the positive ones. */
export function sequenceOf(name: string): number {
  // A cursor truncates a long name, so the end of such a name must not decide its position.
  if (name.length >= cursorNameMax || !isDigit(name.charCodeAt(name.length - 9))) return -1;
  const digits = /(?<=[-_])-\d{9,10}$|(?<!\d)\d{10}$/.exec(name.slice(-12))?.[0];
  if (digits === undefined) return -1;
  return digits.startsWith('-') ? Number(digits) >>> 0 : Number(digits);
}

/** The digits that begin at `start`, without leading zeros, and the position after them. */
function numberAt(name: string, start: number): { readonly digits: string; readonly end: number } {
  let first = start;
  while (name[first] === '0') first++;
  let end = first;
  while (isDigit(name.charCodeAt(end))) end++;
  return { digits: name.slice(first, end), end };
}

const compareText = (a: string, b: string): number => (a < b ? -1 : Number(a > b));

function compareWithNumbers(a: string, b: string): number {
  let [atA, atB] = [0, 0];
  while (atA < a.length && atB < b.length) {
    const isNumeric = isDigit(a.charCodeAt(atA)) && isDigit(b.charCodeAt(atB));
    if (!isNumeric) {
      const order = a.charCodeAt(atA++) - b.charCodeAt(atB++);
      if (order !== 0) return order;
      continue;
    }
    const [inA, inB] = [numberAt(a, atA), numberAt(b, atB)];
    const order = inA.digits.length - inB.digits.length || compareText(inA.digits, inB.digits);
    if (order !== 0) return order;
    [atA, atB] = [inA.end, inB.end];
  }
  return a.length - atA - (b.length - atB);
}

/** A total order of names. Sequential nodes come last and ignore their prefixes, which are random in a lock. */
export const compareNaturally = (a: string, b: string): number =>
  sequenceOf(a) - sequenceOf(b) ||
  compareWithNumbers(a.slice(0, cursorNameMax), b.slice(0, cursorNameMax)) ||
  compareText(a, b);
