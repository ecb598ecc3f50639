// Texts of a node's History tab, and of the restore dialog.

import { strings } from './table.ts';

export const t = strings({
  deleted: ['Deleted nodes', '已删除的节点'],
  deletedBy: ['Deleted by', '删除者'],
  nodes: ['Nodes', '节点数'],
  olderDeletions: [
    'Older deletions are not listed. Open a deeper path to find them.',
    '更早的删除没有列出，请打开更深的路径查找。',
  ],
  changes: ['Changes', '变更记录'],
  recursive: ['include descendants', '包含所有下级节点'],
  none: ['The retained history has no change here.', '保留的历史中没有这里的变更。'],
  reach: [
    (time: string) => `The history of this server begins at ${time}.`,
    (time: string) => `本服务器的历史始于 ${time}。`,
  ],
  gap: [
    (after: string, upTo: string) =>
      `This server lacks the changes after ${after}, up to ${upTo}. Another member may have them.`,
    (after: string, upTo: string) => `本服务器缺少 ${after} 之后直到 ${upTo} 的变更，其他成员上可能有。`,
  ],
  version: [(version: number) => `version ${version}`, (version: number) => `版本 ${version}`],
  hidden: ['You may not see this data.', '你无权查看这些数据。'],
  truncated: ['The data is long, so only its beginning is compared.', '数据较长，这里只对比开头部分。'],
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
  steps: ['Steps', '步骤'],
  nothingToDo: ['There is nothing to restore.', '没有需要恢复的内容。'],
  atomic: [
    'One transaction. It fails if one of these nodes changes first.',
    '在一个事务中完成。如果这些节点在此之前又被修改，恢复会失败。',
  ],
  notAtomic: [
    (count: string) => `This takes ${count} transactions. If it stops, restore again to apply the rest.`,
    (count: string) => `需要 ${count} 个事务。如果中途停止，再次恢复即可完成剩余部分。`,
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

export const causes = strings({
  sessionEnd: ['session ended', '会话结束'],
  restore: ['undo or restore', '撤销或恢复'],
});

export const skipReasons = strings({
  ephemeral: ['an ephemeral node', '临时节点'],
  inUse: ['kept, because a live session uses it', '仍有会话在使用，予以保留'],
  sequence: ['its sequence counter', '它的序号计数器'],
});
