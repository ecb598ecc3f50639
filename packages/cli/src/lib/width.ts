// The width of a text on a terminal.

import stringWidth from 'fast-string-width';

/** In columns: a Chinese character or an emoji takes two, and a color code none. */
export const widthOf = (text: string): number =>
  /[^ -~]/.test(text) ? stringWidth(text, { tabWidth: 0 }) : text.length;
