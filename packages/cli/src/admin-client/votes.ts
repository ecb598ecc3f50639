// Queries whether a member may vote and why it is in no quorum. The client port is tried first, since an AdminServer
// usually listens on loopback only.

import { askCommand, fourLetterWord, objectsIn, readAnswer, reasonOf, textOf } from '@corral/server/cluster';
import type { Answer, Port } from '@corral/server/cluster';
import { formatHostPort } from '@corral/protocol';
import { defaultPort, failureOf } from './servers.ts';

export interface Vote {
  readonly id: number;
  /** The address that responded. */
  readonly at: string;
  /** Undefined if the AdminServer is disabled or its port is unknown. */
  readonly admin: Port | undefined;
  readonly clientPorts: readonly unknown[];
  readonly isVoter: boolean;
  readonly hasVote: boolean;
  readonly hasData: boolean;
  readonly historyId: string | null;
  readonly leader: number | undefined;
  readonly obstacles: readonly { readonly kind: string; readonly reason: string; readonly repair: string }[];
}

export interface NoAnswer {
  readonly at: string;
  readonly failure: string;
  /** True if the server is Corral but `vote` is not in its whitelist. */
  readonly isForbidden?: boolean;
}

export const isVote = (reply: Vote | NoAnswer): reply is Vote => 'id' in reply;

export async function voteAtAdminPort(admin: Port, timeoutMs: number): Promise<Vote | NoAnswer> {
  const result = await askCommand(admin, 'vote', timeoutMs);
  return readVote(result.answer ?? {}, result.at, admin) ?? { at: result.at, failure: failureOf(result) };
}

export async function voteAtClientPort(endpoint: Port, timeoutMs: number): Promise<Vote | NoAnswer> {
  const at = formatHostPort(endpoint);
  try {
    const text = await fourLetterWord('vote', endpoint, timeoutMs);
    if (text.startsWith('vote is not executed')) return await voteAtUsualAdminPort(endpoint, timeoutMs);
    const answer: Answer<'vote'> = await readAnswer(new Response(text)).catch(() => ({}));
    const port = Number(answer.admin_port);
    const tls = answer.admin_https === true ? (endpoint.tls ?? {}) : undefined;
    const admin = port > 0 ? { host: endpoint.host, port, tls } : undefined;
    return (
      readVote(answer, at, admin) ?? { at, failure: answer.error ?? 'the server is not Corral, or an older release' }
    );
  } catch (error) {
    return { at, failure: reasonOf(error, timeoutMs) };
  }
}

async function voteAtUsualAdminPort(endpoint: Port, timeoutMs: number): Promise<Vote | NoAnswer> {
  const at = formatHostPort(endpoint);
  const reply = await voteAtAdminPort({ host: endpoint.host, port: defaultPort }, timeoutMs);
  if (isVote(reply) && reply.clientPorts.includes(endpoint.port)) return { ...reply, at };
  const failure = 'vote is not in its 4lw.commands.whitelist; name its AdminServer with --admin';
  return { at, failure, isForbidden: true };
}

function readVote(answer: Answer<'vote'>, at: string, admin: Port | undefined): Vote | undefined {
  const { server_id: id, leader_id: leader, client_ports: ports } = answer;
  if (typeof id !== 'number' || typeof answer.has_data !== 'boolean') return undefined;
  const line = (value: unknown): string => (textOf(value) ?? '').replaceAll(/\p{Cc}/gu, ' ');
  return {
    id,
    at,
    admin,
    clientPorts: Array.isArray(ports) ? ports : [],
    isVoter: answer.is_voter === true,
    hasVote: answer.has_vote === true,
    hasData: answer.has_data,
    historyId: line(answer.history_id) || null,
    leader: typeof leader === 'number' && leader >= 0 ? leader : undefined,
    obstacles: objectsIn<'kind' | 'reason' | 'repair'>(answer.obstacles).map(({ kind, reason, repair }) => ({
      kind: line(kind),
      reason: line(reason),
      repair: line(repair),
    })),
  };
}
