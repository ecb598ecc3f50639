// Texts of a node's History tab, and of the restore dialog.

import { strings } from './table.ts';

export const t = strings({
  deleted: ['Deleted nodes', '已删除的节点'],
  deletedBy: ['Deleted by', '删除者'],
  nodes: ['Missing', '缺失节点数'],
  client: ['Client or session', '客户端或会话'],
  minNodes: ['Minimum size', '最少节点数'],
  anyTime: ['any time', '不限时间'],
  order: ['Order', '排序'],
  otherSessions: [(count: string) => `and ${count} more`, (count: string) => `另有 ${count} 个会话`],
  readOnly: [
    'Restoring needs the write capability: log in, set console.mode=write, or run corral restore PATH.',
    '恢复需要 write 权限：请登录、设置 console.mode=write，或运行 corral restore PATH。',
  ],
  olderDeletions: [
    'Older deletions are not listed. Open a deeper path to find them.',
    '更早的删除没有列出，请打开更深的路径查找。',
  ],
  unattributed: [
    'Deletions whose client was not recorded are hidden. Clear the client filter to see them.',
    '未记录客户端的删除没有显示。清除客户端筛选条件即可查看。',
  ],
  changes: ['Changes', '变更记录'],
  recursive: ['include descendants', '包含所有下级节点'],
  none: ['The retained history has no change here.', '保留的历史中没有这里的变更。'],
  reach: [
    (time: string) => `The history of this server begins at ${time}.`,
    (time: string) => `本服务器的历史始于 ${time}。`,
  ],
  gap: [
    (after: string, upTo: string) => `The history lacks the changes after ${after}, up to ${upTo}.`,
    (after: string, upTo: string) => `历史中缺少 ${after} 之后直到 ${upTo} 的变更。`,
  ],
  gapElsewhere: ['Another member may have them.', '其他成员上可能有这些变更。'],
  version: [(version: number) => `version ${version}`, (version: number) => `版本 ${version}`],
  hidden: ['You may not see this data.', '你无权查看这些数据。'],
  truncated: ['The data is long, so only its beginning is compared.', '数据较长，这里只对比开头部分。'],
  truncatedAcl: ['Only the first 100 entries are compared.', '这里只对比前 100 条。'],
  wholeValue: ['All of it:', '查看完整内容：'],
  restore: ['Restore', '恢复'],
  restorePath: [(path: string) => `Restore ${path}`, (path: string) => `恢复 ${path}`],
  restoreVersion: ['Restore this version', '恢复到此版本'],
  restoreBefore: ['Restore the previous version', '恢复到上一版本'],
  restoreSubtree: ['Restore the subtree to before this', '将子树恢复到此变更之前'],
  planHint: [
    (zxid: string) =>
      `These steps bring back the data and ACLs of zxid ${zxid}. Versions, zxids and timestamps will be new.`,
    (zxid: string) => `以下步骤会恢复 zxid ${zxid} 时的数据和 ACL。版本号、zxid 和时间戳无法还原。`,
  ],
  recoveryHint: [
    'This creates the missing nodes as they were when deleted. Versions, zxids and timestamps will be new.',
    '本次恢复按删除时的状态重建缺失的节点。版本号、zxid 和时间戳无法还原。',
  ],
  restart: [
    'Clients that saw the delete may need a restart. Before you restore, this command names them:',
    '感知到删除的客户端可能需要重启。恢复之前，可以用这条命令列出它们：',
  ],
  reverted: [(count: string) => `Deletes to revert: ${count}`, (count: string) => `要撤销的删除：${count}`],
  leftOutTotal: [
    (count: string) => `Nodes still missing after this restore: ${count}`,
    (count: string) => `本次恢复后仍缺失的节点：${count}`,
  ],
  restored: [
    (path: string, rest: string) => `Restored ${path}. ${rest}`,
    (path: string, rest: string) => `已恢复 ${path}。${rest}`,
  ],
  missing: [(count: string) => `Nodes still missing: ${count}.`, (count: string) => `仍缺失的节点：${count}。`],
  withConsumed: [
    (consumed: string, others: string) =>
      `Nodes that stay deleted and seem consumed: ${consumed}. A mistake can look the same. Apart from those, still missing: ${others}.`,
    (consumed: string, others: string) =>
      `疑似已被消费而不恢复的节点：${consumed}。误删看起来也可能是这样。除此之外仍缺失的节点：${others}。`,
  ],
  unheard: [
    (ids: number[]) =>
      `This plan was made without the history of ${ids.length === 1 ? 'server' : 'servers'} ${ids.join(', ')}.`,
    (ids: number[]) => `制定此计划时未能读取服务器 ${ids.join('、')} 的历史。`,
  ],
  consumed: [
    (count: string) => `Nodes that the application seems to have consumed: ${count}`,
    (count: string) => `疑似已被应用消费的节点：${count}`,
  ],
  largest: ['largest delete', '最大的一次删除'],
  chosen: ['Chosen deletes', '已选的删除'],
  others: ['Other deletes', '其他删除'],
  choose: ['Choose the deletes to revert.', '请选择要撤销的删除。'],
  since: ['All since', '此后全部'],
  sinceHint: [
    'Selects this delete and all later ones, except those that seem consumed',
    '选择这次删除及其后的所有删除，疑似已消费的除外',
  ],
  whole: [(count: string) => `All pieces (${count})`, (count: string) => `所有片段（${count}）`],
  wholeHint: ['This may be a piece of one slow delete', '这可能是一次缓慢删除的片段'],
  merged: ['several deletes merged', '多次删除已合并'],
  showMore: [(count: string) => `Show ${count} more`, (count: string) => `再显示 ${count} 项`],
  includeAll: ['Include all in doubt', '恢复所有待确认项'],
  perChild: ['Steps per child', '各子节点的步骤数'],
  decide: [
    'Other deletes may belong to this one. Include or leave out each that is in doubt.',
    '其他删除可能与这次删除有关。请对每个待确认项选择一并恢复或略过。',
  ],
  doubles: [
    'These paths were deleted twice. Choose the state to which they return:',
    '以下路径被删除过两次，请选择要恢复到的状态：',
  ],
  older: ['the older state', '较早的状态'],
  newer: ['the newer state', '较晚的状态'],
  include: ['Include', '一并恢复'],
  exclude: ['Leave out', '略过'],
  excludeAll: ['Leave out all', '全部略过'],
  kept: [
    (count: string) => `Recreated with other data or another ACL, and left alone: ${count}`,
    (count: string) => `已被重建且数据或 ACL 不同，保持不变：${count}`,
  ],
  overwrite: ['also restore the data and ACLs of recreated nodes', '同时恢复已重建节点的数据和 ACL'],
  reused: [
    'Restored. Clients had recreated these nodes, which may have issued sequence numbers twice:',
    '已恢复。以下节点曾被客户端重建，可能重复分配了序号：',
  ],
  collisions: [
    (count: string) => `Cannot come back, because another node has the same sequence number: ${count}`,
    (count: string) => `序号与其他节点相同，无法恢复：${count}`,
  ],
  steps: ['Steps', '步骤'],
  nothingToDo: ['There is nothing to restore.', '没有需要恢复的内容。'],
  atomic: [
    'One transaction. It fails if one of these nodes changes first.',
    '在一个事务中完成。如果这些节点在此之前又被修改，操作会失败。',
  ],
  notAtomic: [
    (count: string) => `This takes ${count} transactions. If it stops, repeat it to apply the rest.`,
    (count: string) => `需要 ${count} 个事务。如果中途停止，再次执行即可完成剩余部分。`,
  ],
  skipped: [(count: string) => `Cannot be restored: ${count}`, (count: string) => `无法恢复：${count} 项`],
});

export const operations = strings({
  create: ['create', '创建'],
  setData: ['set data', '修改数据'],
  setAcl: ['set ACL', '修改 ACL'],
  delete: ['delete', '删除'],
  advanceSequence: ['advance sequence', '推进序号'],
});

export const deletionKinds = strings({
  partial: ['partly deleted', '部分删除'],
  consumed: ['consumed children', '已消费的子节点'],
});

export const orders = strings({
  newest: ['newest first', '按时间'],
  size: ['largest first', '按大小'],
});

export const ages = strings({
  '10m': ['last 10 minutes', '最近 10 分钟'],
  '1h': ['last hour', '最近 1 小时'],
  '6h': ['last 6 hours', '最近 6 小时'],
});

export const leftOutReasons = strings({
  consumed: ['Left out, as they seem consumed', '略过（疑似已消费）'],
  separate: ['Left out, as a separate delete', '略过（属于另一次删除）'],
  unfinished: ['In doubt, as it may be another attempt', '待确认（可能是另一次尝试）'],
  sameSession: ['In doubt, as the same session deleted them', '待确认（由同一会话删除）'],
  excluded: ['Left out by you', '略过（手动排除）'],
});

export const causes = strings({
  sessionEnd: ['session ended', '会话结束'],
  restore: ['undo or restore', '撤销或恢复'],
});

export const skipReasons = strings({
  ephemeral: ['an ephemeral node', '临时节点'],
  inUse: ['kept, because a live session uses it', '仍有会话在使用，予以保留'],
  sequence: ['its sequence counter', '它的序号计数器'],
});
