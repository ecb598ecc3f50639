// Scenario statements as sentences, for readers who do not know the scenario language.

import { say } from './words.ts';

/** A pattern for a whole statement, and its texts. `$1` stands for the first group. */
type Rule = readonly [pattern: string, english: string, chinese: string];

const requests: readonly Rule[] = [
  ['put (.+)', 'writes $1', '写入 $1'],
  ['puts (\\d+).*', 'writes $1 nodes', '写入 $1 个节点'],
  ['creates (\\d+).*', 'creates $1 nodes', '创建 $1 个节点'],
  ['create /?(.+) ephemeral', 'creates the ephemeral node /$1', '创建临时节点 /$1'],
  ['create /?(.+)', 'creates /$1', '创建 /$1'],
  ['delete /?(.+)', 'deletes /$1', '删除 /$1'],
  ['get (.+) linearizable', 'syncs, then reads $1', '先 sync，再读取 $1'],
  ['get (.+)', 'reads $1', '读取 $1'],
  ['sync', 'syncs', '发送 sync'],
  ['close', 'closes its session', '关闭会话'],
  ['lock', 'tries to lock', '尝试加锁'],
  ['store', 'writes to the store', '写入存储'],
  ['acquire', 'joins the lock’s queue', '排队加锁'],
  ['unlock', 'releases the lock', '释放锁'],
  ['enqueue (.+)', 'adds the item $1', '添加任务 $1'],
  ['take', 'asks for an item', '领取任务'],
  ['ack', 'acknowledges its item', '确认任务'],
  ['reconfig add (.+)', 'adds $1 to the voters', '把 $1 加为投票成员'],
  ['reconfig observe (.+)', 'adds $1 to the observers', '把 $1 设为 Observer'],
  ['reconfig remove (.+)', 'removes $1 from the ensemble', '把 $1 移出集群'],
  ['reconfig to (.+)', 'sets the voters to $1', '把投票成员改为 $1'],
];

const others: readonly Rule[] = [
  ['boot .+', 'The ensemble starts', '集群启动'],
  ['cluster .+', 'The ensemble is configured', '集群配置完毕'],
  ['connect @(.).*', 'A client connects to $1', '客户端连接到 $1'],
  ['connect (\\S+) @(.).*', 'Client $1 connects to $2', '客户端 $1 连接到 $2'],
  ['(?:move|again) (\\S+) @(.)', 'Client $1 reconnects to $2', '客户端 $1 重连到 $2'],
  ['twin (\\S+) of (\\S+) .+', 'Client $1 uses the session of $2', '客户端 $1 使用 $2 的会话'],
  ['stop (.+)', 'Client $1 stops responding', '客户端 $1 停止响应'],
  ['(?:kill|crash) (.) after .+', '$1 will crash at a disk operation', '$1 将在磁盘操作时崩溃'],
  ['start (.+)', 'Started: $1', '启动 $1'],
  ['kill (.+)', 'Killed: $1', '杀掉 $1'],
  ['power (.+)', 'The power fails at $1', '$1 断电'],
  ['pause (.+)', 'Frozen: $1', '冻结 $1'],
  ['resume (.+)', 'Resumed: $1', '恢复 $1'],
  ['(?:hand over|retire) (.)', '$1 hands over its leadership', '$1 移交 Leader 身份'],
  ['told (.+) (\\S+)', 'Voters in the configuration of $1: $2', '$1 配置的投票成员改为 $2'],
  ['wipe (.)', '$1’s disk is erased', '清空 $1 的磁盘'],
  ['old (.) .+', '$1 gets the data of another ensemble', '$1 换上另一个集群的数据'],
  ['rot (.) .+', 'A file of $1 is corrupted', '$1 的一个文件损坏'],
  ['clock (.) runs (.+)', '$1’s clock runs at $2', '$1 的时钟速度变为 $2'],
  ['clock (.) (.+)', '$1’s clock jumps by $2', '$1 的时钟跳变 $2'],
  ['disk (.) slow (.+)', '$1’s disk takes $2 per operation', '$1 的磁盘每次操作耗时 $2'],
  ['disk (.) (?:whole|goes on)', '$1’s disk is repaired', '$1 的磁盘已修复'],
  ['disk (.) loses fsync', '$1’s disk ignores fsync', '$1 的磁盘忽略 fsync'],
  ['disk (.) stuck', '$1’s disk is stuck', '$1 的磁盘卡住'],
  ['disk (.) full.*', '$1’s disk fills up', '$1 的磁盘即将写满'],
  ['disk (.) .+', '$1’s disk will report an error', '$1 的磁盘即将报错'],
  ['cut (.+)\\|(.+)', 'The network separates $1 from $2', '$1 与 $2 之间的网络断开'],
  ['cut (.+)>(.+)', 'Packets from $1 do not reach $2', '$1 发往 $2 的数据包被阻断'],
  ['stall (.+)>(.+)', 'Packets from $1 stay unread at $2', '$2 不再读取 $1 的数据包'],
  ['reset (.+)\\|(.+)', 'Connections from $1 to $2 break', '$1 与 $2 之间的连接被重置'],
  ['link (.+)>(.+) slow (\\S+).*', 'Packets from $1 to $2 take $3', '$1 到 $2 的延迟变为 $3'],
  ['hold \\*->\\* (\\S+).*', 'Every $1 is held back', '拦截所有 $1'],
  ['hold \\*->(.) (\\S+).*', 'Every $2 to $1 is held back', '拦截发往 $1 的 $2'],
  ['hold (.)->\\* (\\S+).*', 'Every $2 from $1 is held back', '拦截 $1 发出的 $2'],
  ['hold (.)->(.) (\\S+).*', '$3 from $1 to $2 is held back', '拦截 $1 发往 $2 的 $3'],
  ['release', 'The held packets are released', '放行被拦截的数据包'],
  ['heal (.+)\\|(.+)', 'The network reconnects $1 with $2', '$1 与 $2 之间的网络恢复'],
  ['heal network', 'The network is repaired', '网络恢复'],
  ['heal', 'Network, disks and clocks are repaired', '网络、磁盘和时钟恢复正常'],
  ['rogue (.) .+', '$1 receives a forged packet', '$1 收到伪造的数据包'],
];

/** Turns a list of one-letter server names such as `AB` into `A, B`. `DIFF` looks like one, but is a packet name. */
function listed(word: string): string {
  if (!/^[A-I ]+$/.test(word) || word === 'DIFF') return word;
  return word.match(/[A-I]/g)!.join(say([', ', '、']));
}

function translate(rules: readonly Rule[], text: string): string | undefined {
  for (const [pattern, ...words] of rules) {
    const groups = new RegExp(`^${pattern}$`).exec(text);
    if (groups !== null) return say(words).replace(/\$(\d)/g, (_, index: string) => listed(groups[Number(index)]));
  }
  return undefined;
}

/** A client's request without its subject: "writes x=1". */
export const narrateRequest = (request: string): string => translate(requests, request) ?? request;

export function narrate(statement: string): string {
  const [, request, client = ''] = /^(?:ask |try )?(.*?)(?: (?:by |(?=@))(\S+))?$/.exec(statement)!;
  const predicate = translate(requests, request);
  if (predicate !== undefined)
    return say(client === '' ? ['A client ', '客户端'] : [`Client ${client} `, `客户端 ${client} `]) + predicate;
  return (
    translate(others, statement.replace(/(?<=^(?!stop)\w+ )all$/, say(['all servers', '所有服务器']))) ?? statement
  );
}
