// What the ports of a server, and that of `corral console`, are asked.

import { attemptsIn, each, finds, plain, refused } from './rows.ts';
import type { Attempt, Table } from './rows.ts';
import type { Secret } from './secrets.ts';

export const words: Table = {
  ...plain('conf, cons, crst, dirs, envi, gtmk, hash, isro, name, ruok, srst, srvr, stat, vote, wchs'),
  ...each('dump, wchc, wchp', [finds('', 'name')]),
  mntr: [finds('', 'namespace')],
  stmk: [finds('\0\0\0\0\0\0\0\0')],
};

/** The routes of the admin port and the metrics port, apart from the commands and the API. */
export const pages: Table = {
  ...plain('/, /commands, /commands/, /livez'),
  ...each('/readyz, /health', [finds('?verbose')]),
  ...each('/metrics, /metrics/', [finds('', 'namespace')]),
  '/commands/:name': 'see the admin commands',
};

const standalone = /standalone|ensemble|leader|quorum|not initialized/i;

export const adminCommands: Table = {
  ...plain(`admin_socket, configuration, connection_stat_reset, connections, dirs, environment, get_trace_mask, hash,
    initial_configuration, is_read_only, last_snapshot, observer_connection_stat_reset, ruok, server_stats, settings,
    stat_reset, stats, system_properties, voting_view, watch_summary, observers, learners`),
  ...each('leader, vote, zabstate, hand_over, initialize', [refused('', standalone)]),
  ...each('dump, watches, watches_by_path', [finds('', 'name')]),
  accept_config: [refused('?version=0x1', standalone)],
  decision: [refused('?zxid=$write', standalone)],
  delete_watchers: [finds('?path=/vault&after=0x0')],
  end_session: [refused('?id=$ended', /no such live session/)],
  hand_over_to: [refused('?server=2', standalone)],
  monitor: [finds('', 'namespace')],
  restore: [refused('', /snapshot/, 'no snapshot')],
  restore_vote: [refused('?dry_run=true', standalone)],
  session: [finds('?id=$ended', 'name'), finds('?id=$live')],
  set_budgets: [finds('?perAddress=0')],
  set_settings: [finds('?budget.perAddress=0')],
  set_trace_mask: [finds('?traceMask=306')],
  shed_connections: [{ text: '', body: { percentage: 0 } }],
  snapshot: [finds('', 'value', 'name')],
  stored_snapshots: [finds(''), finds('?zxid=$snapshotZxid', 'value', 'name')],
  txn_log: [finds('?after=0x1', 'value', 'former', 'name'), finds('?after=0x1&labels=true')],
};

/** Events of /open show that the stream has had its chance. */
const streaming = (topic: string, ...shows: Secret[]): Attempt => ({
  text: `?topics=${topic},tree:/open`,
  until: ['event: tree\n', 2],
  shows,
});

export const topics: Table = {
  tree: [streaming('tree:/app/key'), streaming('tree:/vault')],
  subtree: [streaming('subtree:/', 'name')],
  txn: [streaming('txn', 'value', 'name')],
  metrics: [{ text: '?topics=metrics', until: ['event: metrics\n', 1] }],
};

const posting = (body: unknown, ...shows: Secret[]): Attempt => ({ text: '', body, shows });
const copy = { action: 'copy', path: '/vault', to: '/open/copy' };
const stalePlan = 'a'.repeat(16);

export const routes: Table = {
  ...plain(`GET /me, POST /logout, POST /sync, GET /overview, GET /servers, GET /health, GET /metrics, GET /storage,
    GET /access/identities, GET /access/rules, GET /access/logins, GET /openapi.json, GET /config`),
  'POST /login': [refused('', /AuthFailed/, { scheme: 'token', token: 'wrong' })],
  'GET /node': [finds('?path=/app/key', 'value'), finds('?path=/vault/key&encoding=base64', 'value')],
  'POST /node': [refused('?path=/vault/key', /NodeExists/, {})],
  'PUT /node': [{ text: '?path=/vault/spare', body: { data: '' } }],
  'DELETE /node': [refused('?path=/vault', /NotEmpty/)],
  'GET /acl': [finds('?path=/app/key')],
  'PUT /acl': [refused('?path=/vault/key', /InvalidAcl/, { acl: [{ scheme: 'none', id: '', perms: 'r' }] })],
  'POST /multi': [refused('', /BadVersion/, { ops: [{ op: 'check', path: '/app/key', version: 99999 }] })],
  'GET /tree': [
    finds('?path=/vault', 'name'),
    finds('?path=/app&include=data', 'value'),
    finds('?path=/', 'namespace'),
  ],
  'GET /search': [finds('?glob=/**', 'name'), finds('?contains=presentval', 'value', 'name')],
  'GET /space': [finds('?path=/', 'namespace'), finds('?path=/vault', 'name')],
  'POST /subtree/export': [
    posting({ path: '/', skipUnreadable: true, acl: false }, 'value', 'name'),
    posting({ path: '/app' }, 'value'),
  ],
  'POST /subtree/plan': [
    // Both the plan, and its refusal under access rules, name the copy.
    { ...posting({ change: copy }, 'name'), refused: /\/open\/copy\/key/ },
    posting({ change: { action: 'delete', path: '/vault' } }, 'name'),
    posting({ change: { action: 'import', to: '/app/key', nodes: '{"path":""}', existing: 'overwrite', acl: false } }),
  ],
  'POST /subtree/apply': [refused('', /Conflict/, { change: copy, plan: stalePlan })],
  'POST /reconfig/preview': [refused('', standalone, { leaving: [2] })],
  'POST /reconfig': [refused('', standalone, { leaving: [2], version: '0x0' })],
  'GET /txns': [finds('?from=0x1&order=oldest', 'value', 'former', 'name'), finds('?path=/app/gone', 'former')],
  'GET /decisions/{zxid}': [refused('$write', standalone)],
  'GET /storage/verify': [finds('?name=$log'), finds('?name=$snapshot')],
  'GET /storage/backup': [finds('', 'value', 'name')],
  'GET /history': [
    finds('?path=/&recursive=true&limit=200', 'value', 'name'),
    ...['/app/gone', '/app/late', '/vault/key'].map((path) => finds(`?path=${path}`, 'former')),
  ],
  'GET /history/deleted': [finds('?path=/', 'name'), finds('?path=/vault', 'name')],
  'GET /history/restore': [
    finds('?path=/vault&at=$before', 'former', 'name'),
    { ...finds('?path=/app/gone', 'former'), forStrangers: /has no delete/ },
    finds('?path=/app/late&at=$before', 'former'),
  ],
  'POST /history/restore': [refused('', /Conflict/, { path: '/vault', at: '$before', plan: stalePlan })],
  'GET /watches': [finds('', 'name'), finds('?by=session')],
  'GET /access/open-nodes': [finds('')],
  'GET /access/audit': [finds('?limit=200', 'name')],
  'GET /events': Object.values(topics).flatMap(attemptsIn),
  'GET /changes': [
    finds('?after=0x1&follow=false', 'value', 'former', 'name'),
    finds('?path=/app&after=0x1&follow=false', 'value', 'former'),
  ],
  'GET /sessions': [finds(''), finds('?state=ended&ids=$ended', 'name')],
  'GET /clients': [finds('?ids=$live,$ended')],
  'GET /sessions/{id}': [finds('$ended', 'name'), finds('$live')],
  'GET /sessions/{id}/view': [finds('$ended')],
  'DELETE /sessions/{id}': [refused('$ended', /no such live session/)],
  ...each('GET /load, GET /load/view', [finds('', 'name')]),
  'POST /config': [posting({ values: { 'budget.perAddress': '0' } })],
};

/** The pages of the console. */
export const views: Table = {
  ...plain('overview, recipes, services, storage, cluster, settings, console'),
  ...each('explorer, help', 'it works without the API'),
  tree: [finds('?path=/app/key', 'value'), finds('?path=/app/late', 'former'), finds('?path=/vault', 'name')],
  search: [finds('?text=presentval', 'value', 'name')],
  space: [finds('?path=/vault', 'name')],
  ...each('load, watches, log, access', [finds('', 'name')]),
  sessions: [finds('?id=$ended', 'name')],
};
