// Sends JSON. Long responses are serialized in chunks with backpressure, so that they do not block the event loop.

import { Readable } from 'node:stream';
import { problemMediaType } from '@corral/api';
import type { Problem } from '@corral/api';
import { inSteps } from '@corral/member';
import type { FastifyReply } from 'fastify';

const pieceLength = 32_768;

/** Serializes a value to JSON in small pieces: by object field, array entry, and slice of a long string. */
function* piecesOf(value: unknown): Generator<string, undefined> {
  if (typeof value === 'string' && value.length > pieceLength) {
    yield '"';
    // Slicing may split a surrogate pair. Each half is then escaped, and JSON parsers join them again.
    for (let at = 0; at < value.length; at += pieceLength)
      yield JSON.stringify(value.slice(at, at + pieceLength)).slice(1, -1);
    yield '"';
  } else if (Array.isArray(value)) {
    yield '[';
    for (const [i, entry] of value.entries()) yield `${i === 0 ? '' : ','}${JSON.stringify(entry ?? null)}`;
    yield ']';
  } else if (typeof value === 'object' && value !== null) {
    yield '{';
    for (const [i, [name, field]] of Object.entries(value)
      .filter(([, one]) => one !== undefined)
      .entries()) {
      yield `${i === 0 ? '' : ','}${JSON.stringify(name)}:`;
      yield* piecesOf(field);
    }
    yield '}';
  } else yield JSON.stringify(value);
}

export function sendJson(reply: FastifyReply, value: unknown, type = 'application/json'): FastifyReply {
  const pieces = piecesOf(value);
  let start = '';
  reply.type(`${type}; charset=utf-8`);
  while (start.length < pieceLength) {
    const piece = pieces.next().value;
    if (piece === undefined) return reply.send(start);
    start += piece;
  }
  function* all(): Generator<string> {
    yield start;
    yield* pieces;
  }
  return reply.send(Readable.from(inSteps(all()), { objectMode: false }));
}

export function sendProblem(reply: FastifyReply, problem: Problem): FastifyReply {
  const { status } = problem;
  if (status === 401) reply.header('www-authenticate', 'Bearer realm="corral"');
  if (status === 429 || status === 503) reply.header('retry-after', '1');
  return sendJson(reply.code(status), problem, problemMediaType);
}
