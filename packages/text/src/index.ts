export { inCodePages } from './code-pages.ts';
export {
  EncodingError,
  decodeCommented,
  decodeFile,
  editableBytes,
  getBOMEncoding,
  isGarbled,
  notUtf8,
  parseCommented,
  splitLines,
} from './decode.ts';
export { escapeControls, escapeControlsInLines, propertyValue, shellQuote, unicodeEscapes } from './escape.ts';
export { distance as editDistance } from 'fastest-levenshtein';
