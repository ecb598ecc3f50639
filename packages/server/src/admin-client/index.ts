// The client for a server's four-letter words and AdminServer. It imports nothing else of the server.

export { askMember, askServer, fourLetterWord, notServing, readSrvr, reasonOf, shortVersion } from './four-letter.ts';
export type { Ask, Latency, Port, ServerFacts } from './four-letter.ts';
