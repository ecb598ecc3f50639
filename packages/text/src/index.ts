export { EncodingError, decodeText, isGarbled, notUtf8, splitLines, toUtf8 } from './decode.ts';
export type { InvalidText } from './decode.ts';
export { escapeControls, escapeControlsInLines, propertyValue, shellQuote, unicodeEscapes } from './escape.ts';
export { distance as editDistance } from 'fastest-levenshtein';
