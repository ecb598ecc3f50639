// Texts of export, import, copy, move and delete.

import { strings } from './table.ts';

export const t = strings({
  childrenOf: [(count: string) => `${count} selected in `, (count: string) => `${count} 个子节点，位于 `],
  planChanged: ['The tree has changed, so this plan is out of date.', '数据树已变化，此计划已过时。'],
  acl: ['Keep ACLs', '保留 ACL'],
  aclOff: ['(the new nodes will be open to all clients)', '（新节点将对所有客户端开放）'],
  otherReaders: ['Protected values that would get other readers', '读者会改变的受保护数据'],
  counters: ['Keep sequence counters', '保留序号计数器'],
  countersOff: ['(used numbers may be issued again)', '（用过的序号可能再次分配）'],
  inFile: [(count: string) => `Nodes in the file: ${count}`, (count: string) => `文件中有 ${count} 个节点`],
  skipped: [(count: string) => `Left out: ${count}`, (count: string) => `已跳过 ${count} 项`],
  skipUnreadable: ['Leave out the subtrees that I may not read', '跳过我无权读取的子树'],
  unreadable: [
    (count: string) => `Unreadable subtrees that the file lacks (${count}):`,
    (count: string) => `文件中缺少 ${count} 棵无权读取的子树：`,
  ],
  file: ['Export file: JSON, YAML or ndjson', '导出文件：JSON、YAML 或 ndjson'],
  tooLarge: [
    (size: string) => `The import exceeds the console's limit of ${size}. Use corral import FILE.`,
    (size: string) => `导入内容超过控制台的上限 ${size}，请使用 corral import FILE。`,
  ],
  notText: [
    (line: number) =>
      `Line ${line} is not UTF-8 text. Save the file as UTF-8, or decompress it. A snapshot needs corral import FILE.`,
    (line: number) =>
      `第 ${line} 行不是 UTF-8 文本。请把文件另存为 UTF-8，或先解压。快照需要用 corral import FILE 导入。`,
  ],
  importTo: ['Path for the root of the export', '导出内容的根节点写到'],
  newPath: ['New path', '新路径'],
  newParent: ['New parent', '新的父节点'],
  existing: ['If a node exists with other data', '节点已存在且数据不同时'],
  showPlan: ['Show the plan', '查看计划'],
  nothingToDo: ['There is nothing to change.', '没有需要修改的内容。'],
  ephemerals: [
    (count: string) => `Ephemeral nodes among them: ${count}. Running clients lose these locks or registrations.`,
    (count: string) => `其中有 ${count} 个临时节点。正在运行的客户端会失去这些锁或注册信息。`,
  ],
  lostKinds: [
    'The copy of a container or TTL node is persistent. Only a move on Corral keeps these types.',
    '容器节点和 TTL 节点的副本是持久节点。只有在 Corral 上移动才会保留这两种类型。',
  ],
  typeCount: [
    (count: number) => `Type ${count}, the number of selected nodes, to confirm`,
    (count: number) => `输入选中的节点数 ${count} 以确认`,
  ],
  operations: [
    (count: string) => `Operations on the server: ${count}.`,
    (count: string) => `服务器上的操作数：${count}。`,
  ],
  largeCounters: ['Sequence counters above the limit', '超过上限的序号计数器'],
  withoutPlan: ['Delete without a plan…', '不经计划直接删除…'],
});

export const policies = strings({
  fail: ['Stop, and change nothing', '停止，不做任何修改'],
  skip: ['Keep its data', '保留现有数据'],
  overwrite: ['Overwrite its data', '覆盖现有数据'],
});

export const readerChoices = strings({
  '': ['Stop, and change nothing', '停止，不做任何修改'],
  replaceAcls: ['Give all existing nodes the ACLs of their source', '把所有现有节点的 ACL 换成来源的 ACL'],
  allowOtherReaders: ['Write them for whoever may read at the destination', '照样写入；能读目标位置的客户端都能读到'],
});

export const counterChoices = strings({
  '': ['Keep the limit', '保持上限'],
  skip: ['Skip them; used numbers may be issued again', '跳过；用过的序号可能再次分配'],
  advance: ['Advance them, at up to 5,000 numbers a second', '逐个推进，每秒最多 5,000 个序号'],
});

export const warningTexts = strings({
  counterUnknown: [
    'The source has no sequence counter for these parents of numbered nodes:',
    '以下节点有带序号的子节点，但来源中没有其序号计数器：',
  ],
  counterLarge: [
    'These sequence counters exceed the limit and are left out, so used numbers may be issued again:',
    '以下序号计数器超过上限，已被省略，用过的序号可能再次分配：',
  ],
  counterRefused: [
    'You may not raise these sequence counters, so used numbers may be issued again:',
    '你无权提高以下序号计数器，用过的序号可能再次分配：',
  ],
  closed: [
    'Until its sequence counter is back, clients get NoAuth for creates below:',
    '在序号计数器恢复之前，客户端在以下节点下创建会得到 NoAuth：',
  ],
  open: [
    'Until its sequence counter is back, clients may get used numbers from:',
    '在序号计数器恢复之前，客户端可能从以下节点取得用过的序号：',
  ],
  quota: [
    'The writes exceed these hard quotas. With enforceQuota, they stop halfway:',
    '写入会超过以下硬配额。开启 enforceQuota 时会中途停止：',
  ],
  quotaUnknown: [
    'These quotas cannot be read, so the writes may stop halfway:',
    '无法读取以下配额，写入可能中途停止：',
  ],
  unchecked: [
    'Without write access, the plan is unchecked, and counted as under an Apache leader.',
    '没有写权限，计划未经检查，操作数按 Apache leader 计算。',
  ],
});
