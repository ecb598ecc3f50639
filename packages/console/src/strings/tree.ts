// Texts of the Tree page.

import { strings } from './table.ts';

export const t = strings({
  nodes: ['Nodes', '节点'],
  filterIn: [(path: string) => `Filter the children of ${path}`, (path: string) => `筛选 ${path} 的子节点`],
  matching: [(count: string) => `${count} found`, (count: string) => `${count} 个匹配`],
  unlisted: ['cannot be listed', '无法列出'],
  badPath: ['This is not a path', '这不是有效的路径'],
  toRoot: ['Go to the root', '回到根节点'],
  views: ['About the node', '节点信息'],
  data: ['Data', '数据'],
  children: ['Children', '子节点'],
  acl: ['ACL', 'ACL'],
  watchers: ['Watchers', '监听者'],
  history: ['History', '历史'],
  quota: ['Quota', '配额'],
  missing: [
    'There is no node at this path. It appears here when it is created.',
    '这个路径上没有节点。节点创建后会显示在这里。',
  ],

  format: ['Format', '格式'],
  text: ['Text', '文本'],
  noData: ['The node holds no data.', '节点没有数据。'],
  masked: ['The setting console.mask hides this data.', '数据已被 console.mask 设置隐藏。'],
  notJson: ['The data is not JSON.', '数据不是 JSON。'],
  notText: [
    'The data is not valid UTF-8; the hex view shows it exactly.',
    '数据不是有效的 UTF-8，请用十六进制视图查看原样内容。',
  ],
  notGzip: ['The data is not valid gzip.', '数据不是有效的 gzip。'],
  unpackedPart: [
    (size: string) => `It unpacks to more than ${size}; this is the beginning.`,
    (size: string) => `解压后超过 ${size}，这里只显示开头部分。`,
  ],
  firstPart: [
    (part: string, whole: string) => `Showing the first ${part} of ${whole}.`,
    (part: string, whole: string) => `共 ${whole}，显示前 ${part}。`,
  ],
  showAll: ['Show all', '显示全部'],
  download: ['Download', '下载'],
  key: ['Key', '键'],
  value: ['Value', '值'],

  stat: ['Stat', 'Stat'],
  name: ['Name', '名称'],
  size: ['Size', '大小'],
  created: ['Created', '创建时间'],
  modified: ['Modified', '修改时间'],
  version: ['Version', '版本'],
  owner: ['Owner', '所属会话'],
  aclVersion: ['ACL version', 'ACL 版本'],
  childVersion: ['Changes of children', '子节点变更次数'],
  noChildren: ['The node has no children.', '节点没有子节点。'],
  scheme: ['Scheme', '认证方式'],
  id: ['Id', '身份'],
  perms: ['Permissions', '权限'],
  watches: ['Watches', '监听'],
  noWatchers: ['No client of this server watches this node.', '这台服务器上没有客户端监听这个节点。'],
  noQuota: ['Neither this node nor a node above it has a quota.', '这个节点及其上级节点都没有配额。'],
  quotaOf: ['The quota of', '配额所在的节点：'],
  resource: ['Resource', '资源'],
  used: ['Used', '已用'],
  softLimit: ['Soft limit', '软限制'],
  hardLimit: ['Hard limit', '硬限制'],
  bytes: ['Bytes', '字节'],

  edit: ['Edit', '编辑'],
  editTitle: [(path: string) => `Edit ${path}`, (path: string) => `编辑 ${path}`],
  dataBase64: ['Data, in base64', '数据（base64）'],
  basedOn: [
    (version: number) => `It is saved only if the node still has version ${version}.`,
    (version: number) => `只有节点仍是版本 ${version} 时才会保存。`,
  ],
  noLongerJson: ['The data was JSON, and this is not.', '原来的数据是 JSON，现在的内容不是。'],
  hasHidden: [
    'The text has hidden characters, which this field does not show.',
    '文本中含有不可见字符，输入框不会显示它们。',
  ],
  hasMarkers: [
    'Resolve the parts between <<<<<<< and >>>>>>> before you save.',
    '保存前请先处理 <<<<<<< 和 >>>>>>> 之间的内容。',
  ],
  discard: ['Discard your changes?', '放弃你的修改吗？'],
  conflict: ['Someone else changed this node', '其他人修改了这个节点'],
  conflictHint: ['Nothing was saved. Choose how to go on.', '你的修改还没有保存，请选择如何继续。'],
  base: [(version: number) => `Before (version ${version})`, (version: number) => `修改前（版本 ${version}）`],
  theirs: [(version: number) => `Theirs (version ${version})`, (version: number) => `对方的（版本 ${version}）`],
  mine: ['Yours', '你的'],
  sameLines: [(count: string) => `${count} unchanged lines`, (count: string) => `${count} 行没有变化`],
  merge: ['Merge and review', '合并后检查'],
  overwrite: ['Overwrite with mine', '用我的覆盖'],
  keepTheirs: ['Keep theirs', '保留对方的'],

  create: ['Create', '创建'],
  newChild: ['New child', '新建子节点'],
  createTitle: [(path: string) => `New child of ${path}`, (path: string) => `在 ${path} 下新建节点`],
  kind: ['Kind', '类型'],
  ttlMs: ['TTL in milliseconds', 'TTL（毫秒）'],
  aclLines: ['ACL, one scheme:id:permissions per line', 'ACL，每行一条 scheme:id:权限'],
  editAcl: ['Edit the ACL', '编辑 ACL'],
  aclTitle: [(path: string) => `ACL of ${path}`, (path: string) => `${path} 的 ACL`],
  badAclLine: [
    (line: string) => `"${line}" is not of the form scheme:id:permissions, such as world:anyone:r.`,
    (line: string) => `“${line}”不符合 scheme:id:权限 的格式，例如 world:anyone:r。`,
  ],
  maskedAclLine: [
    (line: string) => `"${line}" has x in place of the hash, which fits no password.`,
    (line: string) => `“${line}”里的 x 不是真正的哈希值，任何密码都无法与它匹配。`,
  ],
  delete: ['Delete', '删除'],
  deleteTitle: [(path: string) => `Delete ${path}`, (path: string) => `删除 ${path}`],
  deleteOne: ['This deletes the node and its data. It cannot be undone.', '将删除这个节点及其数据，且无法撤销。'],
  deleteMany: [
    (count: string) => `This deletes ${count} nodes, in several steps. It cannot be undone.`,
    (count: string) => `将分多步删除 ${count} 个节点，且无法撤销。`,
  ],
  deleteClosed: [
    (count: string) =>
      `Nodes that you may not read: ${count}. Their children are not counted, and the deletion may stop there.`,
    (count: string) => `有 ${count} 个节点你无权读取。它们的子节点没有计算在内，删除可能会在那里中断。`,
  ],
  typeName: ['Type the name of the node to confirm', '输入节点名称以确认'],
  deleted: [
    (count: string) => `${count} deleted so far. Cancel stops here.`,
    (count: string) => `已删除 ${count} 个。点击“取消”可以中途停止。`,
  ],
});

/** Permission names, keyed by their ACL letter. */
export const permissions = strings({
  c: ['create', '创建'],
  d: ['delete', '删除'],
  r: ['read', '读取'],
  w: ['write', '写入'],
  a: ['admin', '管理'],
});
