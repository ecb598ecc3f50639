// A client for a server's four-letter words and admin commands.

export { adminSocketNames } from './admin-socket.ts';
export type { FileAccess } from './admin-socket.ts';
export {
  askMember,
  askServer,
  askSrvr,
  errorCodeOf,
  fourLetterWord,
  readSrvr,
  reasonOf,
  shortVersion,
} from './four-letter.ts';
export type { Absence, Ask, Latency, Port, ServerFacts } from './four-letter.ts';
export { hiddenName, isHiddenName } from './hidden-names.ts';
export {
  askByWord,
  askCommand,
  fetchOver,
  fetchWith,
  hexOf,
  objectsIn,
  readAnswer,
  sendCommand,
  textOf,
  unanswered,
} from './http.ts';
export type { AdminPort, AdminResult, Answer, Fetch } from './http.ts';
export { getJson } from './member-api.ts';
export type { Transport } from './member-api.ts';
export { notServingText, whyNotServing } from './not-serving.ts';
export { commandInRepair, isCorral, isOutOfSync, refusalIn } from './refusals.ts';
export { askAdmin, readAdmin } from './server-stats.ts';
