export { shellQuote } from '@corral/platform';
