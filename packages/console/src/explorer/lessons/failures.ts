// Lessons on what goes wrong: a leader that dies, a partition, and servers that come back.

import type { Lesson } from './lesson.ts';

export const leaderDies: Lesson = {
  id: 'leader-dies',
  title: ['The leader dies in the middle of a write', 'Leader 在写入途中宕机'],
  start: 'boot A B C; settle; connect s @C; settle; run 5ms; expect C leading',
  steps: [
    {
      text: [
        'C leads. We stop a write at the worst moment: its PROPOSAL reaches only A, and A’s ACK does not get back.',
        'C 是 Leader。我们让一次写入停在最糟糕的时刻：PROPOSAL 只到达 A，而 A 的 ACK 又回不去。',
      ],
      button: ['Write x=1 halfway', '把 x=1 写到一半'],
      does: 'hold C->B PROPOSAL; hold A->C ACK; ask put x=1 by s; await A->C ACK sent; expect AC logs x=1; expect B logs no x=1; expect decided to 1.1',
    },
    {
      text: [
        '`1.2` is on the disks of A and C, but C has not received the ACK, so it is not committed. Now C dies, and the packets in flight are lost.',
        '`1.2` 已在 A 和 C 上落盘，但 C 没有收到 ACK，所以还未提交。现在 C 宕机，传输中的数据包全部丢失。',
      ],
      button: ['Kill C', '杀掉 C'],
      does: 'kill C; reset C|AB; release; expect AB looking within 1s; expect lost put x=1 within 1s',
    },
    {
      text: [
        'The client got **ConnectionLoss**: it cannot know whether its write took effect. Nor can A and B know whether C had already committed it. There is only one safe choice.',
        '客户端收到 **ConnectionLoss**，无法确定写入是否生效。A 和 B 也无法确定 C 是否已经提交。安全的做法只有一种。',
      ],
      button: ['Elect a new leader', '选出新 Leader'],
      does: 'elect A; settle; expect A->B DIFF; expect x=1 in AB; expect decided to 1.2; expect AB promised epoch 2',
    },
    {
      text: [
        'A has won with the longer history, and has sent `1.2` to B. A new leader’s whole history is committed when a majority has it. What does the client find when it takes its session to B?',
        'A 的数据更新，因此当选，并把 `1.2` 同步给了 B。新 Leader 的全部历史同步到多数派后即为已提交。客户端重连到 B，会读到什么？',
      ],
      button: ['Reconnect and read x', '重新连接并读取 x'],
      does: 'move s @B; get x by s; expect get x answers 1',
    },
  ],
  close: [
    'The write that seemed to fail **has happened**. Had the proposal reached no follower, it would have vanished (see the lesson on catching up). After ConnectionLoss, read before you retry, or write with a version (CAS) so that a second try does no harm.',
    '看似失败的写入**其实生效了**。如果没有 Follower 收到提案，它就会被丢弃（见“数据同步”一课）。遇到 ConnectionLoss，应先读再重试，或者用带版本号的 CAS 写入，避免重复生效。',
  ],
};

export const minority: Lesson = {
  id: 'minority',
  title: ['A leader in the minority', '落入少数派的 Leader'],
  start:
    'boot A B C D E with syncLimitMs=2000; settle; connect @E; connect @A; put x=1 @E; settle; run 5ms; expect E leading; expect x=1 in ABCDE',
  steps: [
    {
      text: [
        'Five servers hold `x=1`, and E leads. A partition leaves E with only D. No server gets an error: packets simply stop arriving.',
        '五台服务器都有 `x=1`，E 是 Leader。现在发生网络分区，E 只能连通 D。服务器不会收到任何错误，只是收不到数据包。',
      ],
      button: ['Cut off D and E, write x=2 at E', '隔离 D 和 E，在 E 写入 x=2'],
      does: 'cut DE|ABC; ask put x=2 @E; await D->E ACK delivered; expect DE logs x=2; expect E leading; expect unanswered put x=2; expect x=1 in DE',
    },
    {
      text: [
        'E still believes that it leads, and has proposed `x=2`. Two disks have it, but it takes three, so the client waits. Meanwhile A, B and C miss E’s heartbeats.',
        'E 仍以为自己是 Leader，发起了提案 `x=2`。它只在两台上落盘，而提交需要三台，所以客户端一直等待。与此同时，A、B、C 收不到 E 的心跳。',
      ],
      button: ['Let time pass', '等待超时'],
      does: 'elect C; expect AB following within 1s; expect DE looking within 3s; expect ABC promised epoch 2; expect lost put x=2 within 1s',
    },
    {
      text: [
        'The majority has elected C for epoch 2. E has lost its quorum and stepped down; its client’s write was never acknowledged. Only one side can make progress.',
        '多数派选出 C 作为 epoch 2 的 Leader。E 失去多数派后退位，它的客户端始终没有收到成功响应。只有一侧能继续服务。',
      ],
      button: ['Write x=3 at A', '在 A 写入 x=3'],
      does: 'put x=3 @A; expect x=3 in ABC within 1s; expect DE logs x=2',
    },
    {
      text: [
        'Look at the logs: at the same place, D and E hold `x=2` from epoch 1, while the others hold `x=3` from epoch 2. Only the second is committed.',
        '看看日志：在同一个位置上，D 和 E 是 epoch 1 的 `x=2`，其余三台是 epoch 2 的 `x=3`。只有后者已提交。',
      ],
      button: ['Heal the network', '恢复网络'],
      does: 'heal; settle; expect DE following; expect C leading; expect x=3 in ABCDE; expect ABCDE logs no x=2',
    },
  ],
  close: [
    'D and E follow C, and `x=2` is gone from every disk. That is safe, because it was never acknowledged to a client. There was no **split brain**: a minority can propose, but it cannot commit.',
    'D 和 E 成为 C 的 Follower，`x=2` 被丢弃。这是安全的，因为它从未向客户端返回成功。**脑裂**没有发生：少数派可以发起提案，但无法提交。',
  ],
};

export const catchUp: Lesson = {
  id: 'catch-up',
  title: ['Catching up: DIFF, TRUNC and SNAP', '数据同步：DIFF、TRUNC 与 SNAP'],
  start: 'boot A B C with commitLogCount=4; settle; connect s @C; put x=1 by s; settle; run 5ms; expect C leading',
  steps: [
    {
      text: [
        'A server that joins a leader reports its last zxid, and the leader picks one of three ways to synchronize it. First, let A miss a few writes.',
        '服务器连接 Leader 时会上报自己最新的 zxid，Leader 据此从三种同步方式中选择一种。先让 A 落后几个事务。',
      ],
      button: ['Write twice while A is down', '在 A 宕机期间写两次'],
      does: 'kill A; put x=2 by s; put x=3 by s; mark; start A; settle; expect C->A DIFF; expect C->A PROPOSAL 2; expect x=3 in A',
    },
    {
      text: [
        '**DIFF**: the leader keeps its last transactions in memory, and has sent A just the two that it lacked. Next, a server that has too much. C logs a write that reaches no follower, and dies.',
        '**DIFF**：Leader 在内存中保留最近的事务，只把 A 缺少的两个发了过去。再看日志多出一截的情况：C 把一次写入记入日志，还没发给 Follower 就宕机了。',
      ],
      button: ['Write x=9 on C alone, kill C', '只在 C 上写入 x=9，杀掉 C'],
      does: 'hold C->* PROPOSAL; ask put x=9 by s; await C logs x=9; kill C; reset C|AB; release; elect B; settle; expect C logs x=9; expect AB logs no x=9; expect decided to 1.4',
    },
    {
      text: [
        'B leads now, and its history ends at `1.4`. C’s log still has `1.5`, to the right of the commit line. Watch that cell when the old leader returns.',
        '现在 B 是 Leader，它的历史到 `1.4` 为止。C 的日志里还有 `1.5`，位于提交线右侧。旧 Leader 回来时，注意看这个格子。',
      ],
      button: ['Start C', '启动 C'],
      does: 'mark; start C; settle; expect B->C TRUNC; expect C logs no x=9; expect x=3 in ABC',
    },
    {
      text: [
        '**TRUNC**: C has truncated its log to `1.4`. That is safe, because `1.5` was never committed. Last, let A miss more transactions than the leader keeps in memory: four in this lesson.',
        '**TRUNC**：C 把日志截断到 `1.4`。`1.5` 从未提交，所以这是安全的。最后，让 A 落后的事务数超过 Leader 内存中保留的数量，这里是 4 个。',
      ],
      button: ['Write five times while A is down', '在 A 宕机期间写五次'],
      does: 'kill A; puts 5 @B; mark; start A; settle; expect B->A SNAP; expect no B->A DIFF; expect k5=v5 in A; expect same ABC',
    },
  ],
  close: [
    '**SNAP**: the leader has sent its whole tree, and A has replaced its own; the faded cells are in that snapshot. All three ways end with NEWLEADER, and a server serves clients only after that.',
    '**SNAP**：Leader 发送全量快照，A 用它替换本地数据；浅色格子表示已包含在快照中的事务。三种方式都以 NEWLEADER 结束，同步完成后才对外服务。',
  ],
};
