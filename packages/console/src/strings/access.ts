// Texts of the Access page.

import { strings } from './table.ts';

export const views = strings({
  open: ['ACL audit', 'ACL 检查'],
  identities: ['Identities', '身份'],
  rules: ['Access rules', '访问规则'],
  audit: ['Audit log', '审计日志'],
  logins: ['Logins and tokens', '登录与令牌'],
});

export const t = strings({
  view: ['View', '视图'],
  open: ['Nodes that everyone may change', '任何人都能修改的节点'],
  openHint: [
    'Their ACLs give world:anyone more than reading. A subtree with the same permissions is one row.',
    '这些节点的 ACL 给了 world:anyone 读以外的权限。权限相同的子树合并为一行。',
  ],
  openCount: [
    (count: string) => `Affected nodes that you can read: ${count}.`,
    (count: string) => `在你有权读取的节点中，这样的节点有 ${count} 个。`,
  ],
  rulesApply: ['The access rules apply in addition.', '访问规则仍然同时生效。'],
  noneOpen: ['None among the nodes that you can read.', '在你有权读取的节点中没有这样的节点。'],
  everyone: ['Everyone may', '所有人的权限'],
  below: ['Nodes below', '其下节点数'],
  identity: ['Identity', '身份'],
  identitiesHint: [
    'The identities of this server’s clients, and its configured SASL users.',
    '连接到本服务器的客户端的身份，以及本服务器已知的 SASL 用户。',
  ],
  connections: ['Connections', '连接数'],
  rulesHint: ['Change them with corral access.', '请用 corral access 修改。'],
  enforced: ['enforced', '已启用'],
  notEnforced: ['not enforced', '未启用'],
  noRules: ['There are no access rules. Only the ACLs of the nodes apply.', '没有访问规则，只有节点的 ACL 生效。'],
  role: ['Role', '角色'],
  members: ['Members', '成员'],
  permissions: ['Permissions', '权限'],
  nothing: ['none', '无'],
  auditHint: ['The last 1,000 events at this server.', '本服务器最近的 1,000 条事件。'],
  auditOff: ['The audit log is off. Set audit.enable=true.', '审计日志未开启。请设置 audit.enable=true。'],
  operation: ['Operation', '操作'],
  hidden: ['not shown', '不予显示'],
  result: ['Result', '结果'],
  loginsHint: ['Browsers that are logged in to this server.', '已登录本服务器的浏览器。'],
  noLogins: ['No active logins.', '目前没有人登录。'],
  ends: ['Ends', '到期时间'],
  yours: ['Yours', '是否本人'],
  noTokens: ['This server accepts no token.', '本服务器不接受任何令牌。'],
});

export const tokens = strings({
  admin: ['This server accepts the token in console.token.', '本服务器接受 console.token 中的令牌。'],
  link: ['This server accepts the link that it printed at its start.', '本服务器接受启动时打印的链接。'],
  'one-time': ['A one-time token has not been used yet.', '有一个一次性令牌尚未使用。'],
});
