// Why a setting is accepted without effect, in Chinese. Only the reference shows these; the console lists no such setting.

/**
 * Keyed by the English reasons in packages/config/src/settings-ignored.ts.
 * @type {Record<string, string | undefined>}
 */
export const reasonsInChinese = {
  'configures the JVM pause monitor; Corral always reports event loop stalls':
    '用于 JVM 的停顿监控；Corral 总是报告事件循环的停顿',
  'sizes threads of the Java metrics provider; Corral answers scrapes without threads':
    '用于 Java 指标组件的线程；Corral 响应抓取请求时不用额外的线程',
  'sizes a Java thread pool; Corral has the setting `threads` instead':
    '用于设置 Java 线程池的大小；Corral 改用配置项 `threads`',
  'configures a Java thread pool or its shutdown; Corral has the setting `threads` instead':
    '用于配置 Java 线程池或其关闭过程；Corral 改用配置项 `threads`',
  'selects or tunes a Java network library; Corral uses one for both TLS and plaintext':
    '用于选择或调优 Java 网络库；Corral 的 TLS 和明文连接使用同一个网络库',
  'Corral connects to all addresses of a member in parallel and uses the first that succeeds':
    'Corral 同时连接成员的所有地址，使用最先连上的一个',
  'initLimit bounds both discovery and synchronization': '发现和同步两个阶段都受 initLimit 限制',
  'learners are synchronized concurrently, and take turns for a SNAP if memory is short':
    '各 Learner 并发同步，内存不足时轮流获取 SNAP',
  'a learner is synchronized from memory (commitLogCount) or with a snapshot, never from the log files':
    'Learner 用内存中的事务（commitLogCount）或快照同步，从不读取日志文件',
  'an observer looks for a leader immediately, then retries with backoff': 'Observer 立即寻找 Leader，之后退避重试',
  'all I/O between members is asynchronous': '成员之间的 I/O 都是异步的',
  'an unresponsive election connection is replaced': '没有响应的选主连接会被替换',
  'connections to the leader are retried with backoff': '连接 Leader 失败后会退避重试',
  'observers always connect to the leader in this version': '在此版本中，Observer 总是连接 Leader',
  'acknowledgements are in the metrics, not in the log': 'ACK 计入指标，不写入日志',
  'the log goes to standard output; LOG_LEVEL sets the level': '日志写到标准输出，级别由 LOG_LEVEL 设置',
  'Corral has no JMX; the AdminServer shows the same': 'Corral 没有 JMX；AdminServer 提供同样的信息',
  'an empty member may have lost data, so it votes only after a sync or when all members are empty':
    '空的成员可能丢过数据，因此只在同步之后，或所有成员都为空时才投票',
  'the leader checks ACLs, with the same result': 'ACL 由 Leader 检查，结果相同',
  'tunes the Java HTTP server of the AdminServer': '用于调优 AdminServer 的 Java HTTP 服务器',
  'group commit is automatic: a batch holds the writes that arrived during the previous fsync':
    '组提交是自动的：上一次 fsync 期间到达的写入组成一批',
  'sizes a cache or buffer that Corral does not need': '用于设置缓存或缓冲区的大小，Corral 不需要它们',
  'Corral has one watch table, with all kinds of watches': 'Corral 只有一张 watch 表，包含所有类型的 watch',
  'a debugging aid of the Java server': 'Java 服务器的调试功能',
  'a client-side setting': '客户端的配置项',
  'Corral limits only the size of a multiRead': 'Corral 只限制 multiRead 的大小',
  'not one of the Kerberos settings that Corral reads': '不属于 Corral 读取的 Kerberos 配置项',
  'Corral has no Java thread that renews tickets': 'Corral 没有续期票据的 Java 线程',
  'Corral runs the kinit on the PATH': 'Corral 运行 PATH 中的 kinit',
  'Corral checks every Kerberos keytab at startup': 'Corral 启动时检查每个 Kerberos keytab',
  'Corral has no EnsembleAuthenticationProvider': 'Corral 没有 EnsembleAuthenticationProvider',
  'Corral runs no Java classes; audit.file and audit.format say where the audit log goes':
    'Corral 不运行 Java 类；审计日志的输出由 audit.file 和 audit.format 决定',
  'two-server ensembles with an oracle are not supported': '不支持带 oracle 的两台服务器集群',
};
