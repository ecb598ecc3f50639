// Reads whether a member may vote and why it is in no quorum.

import { fourLetterWord, objectsIn, readAnswer, reasonOf, refusalIn, textOf } from '@corral/admin-client';
import type { AdminResult, Answer, Port } from '@corral/admin-client';
import { EnsembleConfigError, formatHostPort, parseEnsembleConfig } from '@corral/protocol';
import type { EnsembleConfig } from '@corral/protocol';
import { failureOf } from './failures.ts';
import type { ClaimedPort } from './ownership.ts';
import { adminIn, ownerIn } from './reported-admin.ts';

/** The last zxid and the currentEpoch that a member votes with, or would after a repair with these losses. */
export interface History {
  readonly zxid: number;
  readonly epoch: number;
  readonly losses: readonly string[];
}

export interface Vote {
  readonly id: number;
  /** The address that responded. */
  readonly at: string;
  /** Undefined if the AdminServer is disabled or its port is unknown. */
  readonly admin: ClaimedPort | undefined;
  /** True with admin.certificates=clients. */
  readonly acceptsClients: boolean;
  readonly clientPorts: readonly unknown[];
  readonly isVoter: boolean;
  /** False while a guard withholds the vote. A joining server has one before it learns that it is a voter. */
  readonly hasVote: boolean;
  readonly hasData: boolean;
  readonly historyId: string | null;
  /** Changes with every start of the server. */
  readonly startId: string;
  /** The committed configuration, then that of an unfinished reconfiguration. Empty for an older release. */
  readonly configs: readonly EnsembleConfig[];
  /** A string says why the vote cannot be restored. Undefined while the member reads its files. */
  readonly history: History | string | undefined;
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

/** Reads the response of the AdminServer `admin`. */
export const voteIn = (result: AdminResult<'vote'>, admin: ClaimedPort): Vote | NoAnswer =>
  readVote(result.answer ?? {}, result.at, admin) ?? { at: result.at, failure: failureOf(result) };

const forbidden = 'vote is not in its 4lw.commands.whitelist; name its AdminServer with --admin';

export async function voteAtClientPort(endpoint: Port, timeoutMs: number): Promise<Vote | NoAnswer> {
  const at = formatHostPort(endpoint);
  try {
    const text = await fourLetterWord('vote', endpoint, timeoutMs);
    if (refusalIn(text) === 'not whitelisted') return { at, failure: forbidden, isForbidden: true };
    const answer: Answer<'vote'> = await readAnswer(new Response(text)).catch(() => ({}));
    const reported = adminIn(answer, endpoint);
    const admin = reported && { ...reported, clientPort: endpoint };
    return (
      readVote(answer, at, admin) ?? { at, failure: answer.error ?? 'the server is not Corral, or an older release' }
    );
  } catch (error) {
    return { at, failure: reasonOf(error, timeoutMs) };
  }
}

const line = (value: unknown): string => (textOf(value) ?? '').replaceAll(/\p{Cc}/gu, ' ');

function readConfigs(texts: unknown): EnsembleConfig[] {
  try {
    return Array.isArray(texts) ? texts.map((text) => parseEnsembleConfig(textOf(text) ?? '')) : [];
  } catch (error) {
    if (error instanceof EnsembleConfigError) return [];
    throw error;
  }
}

function readHistory(value: unknown): Vote['history'] {
  const fields = objectsIn<'zxid' | 'epoch' | 'losses' | 'error'>([value]).at(0);
  if (fields === undefined) return undefined;
  const { epoch, losses, error } = fields;
  const zxid = Number(textOf(fields.zxid) ?? NaN);
  if (!Number.isSafeInteger(zxid) || typeof epoch !== 'number' || !Array.isArray(losses))
    return line(error) || 'invalid response';
  return { zxid, epoch, losses: losses.map(line) };
}

function readVote(answer: Answer<'vote'>, at: string, admin: ClaimedPort | undefined): Vote | undefined {
  const { server_id: id, leader_id: leader, client_ports: ports } = answer;
  if (typeof id !== 'number' || typeof answer.has_data !== 'boolean') return undefined;
  return {
    id,
    at,
    admin,
    acceptsClients: answer.admin_certificates === 'clients',
    clientPorts: Array.isArray(ports) ? ports : [],
    isVoter: answer.is_voter === true,
    hasVote: answer.has_vote === true || answer.is_suspended === false,
    hasData: answer.has_data,
    historyId: line(answer.history_id) || null,
    startId: ownerIn(answer).startId,
    configs: readConfigs(answer.configs),
    history: readHistory(answer.history),
    leader: typeof leader === 'number' && leader >= 0 ? leader : undefined,
    obstacles: objectsIn<'kind' | 'reason' | 'repair'>(answer.obstacles).map(({ kind, reason, repair }) => ({
      kind: line(kind),
      reason: line(reason),
      repair: line(repair),
    })),
  };
}
