// docs/reference/settings.md and its Chinese twin. `npm run docs` writes them, through reference.mjs.

import { reasonsInChinese } from './ignored-settings.mjs';
import { escaped, generated, table, translated } from './markdown.mjs';

/**
 * @typedef {typeof import('../packages/server/dist/reference.js').settingsTables} SettingsTables
 * @typedef {SettingsTables['chapters'][number]['settings'][number]} Setting
 * @typedef {typeof import('../packages/console/src/strings/reference.ts')} Chinese
 */

const statusTexts = {
  honored: 'yes',
  ensemble: 'in ensembles',
  later: 'not yet',
  refused: 'not yet; setting it fails startup',
};

const statusTextsInChinese = {
  honored: '是',
  ensemble: '仅在集群中',
  later: '暂不支持',
  refused: '暂不支持；设置后无法启动',
};

/** @param {(string | undefined)[]} names */
const quoted = (names) => names.filter((name) => name !== undefined).map((name) => `\`${name}\``);

/**
 * Every way to write a setting.
 * @param {Setting} setting
 * @param {(name: string) => string} only Marks a system property that the file cannot set.
 */
function namesOf({ from, key, alias, flag, image, env }, only) {
  const others = quoted([alias && `-D${alias}`, flag, image]);
  if (from === 'start') return quoted([flag, env]);
  if (from === 'plain') return [only(`\`-D${key}\``), ...others];
  if (from === 'property') return [...quoted([key, `-Dzookeeper.${key}`]), ...others];
  return [...quoted([key]), ...others];
}

/** @param {Setting} setting */
const settingRow = (setting) => [
  namesOf(setting, (name) => `${name} only`).join('<br>'),
  escaped(setting.default),
  escaped(setting.kind.expects),
  statusTexts[setting.status],
  setting.isHot === true ? 'yes' : '',
  escaped(setting.meaning),
];

/** @param {readonly string[]} names */
const enumerate = (names) => `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;

/** @param {SettingsTables} tables */
export function settingsPage({ chapters, ignoredKeys, words }) {
  const head = ['written as', 'default', 'value', 'used', 'hot', 'meaning'];
  const sections = chapters.flatMap(({ title, settings }) => {
    const body = settings.map(settingRow);
    return [`## ${title}`, '', ...table(head, body), ''];
  });
  const ignored = ignoredKeys.map(({ key, reason }) => [`\`${key}\``, reason]);
  return [
    generated('the tables in packages/config/src'),
    '',
    '# Settings',
    '',
    '[中文](settings.zh-CN.md)',
    '',
    'A configuration file is a `zoo.cfg` of ZooKeeper. Keys marked with `-D` are system properties of the Java server: in',
    'the file they are written without `zookeeper.`, on the command line as `-Dzookeeper.name=value`. The names in capitals',
    'are variables of the official Docker image, read only when there is no configuration file. Later sources take precedence:',
    '`SERVER_JVMFLAGS`, `JVMFLAGS`, image variables, file, `-D`, flags. An invalid value fails startup; a',
    'key without effect is reported in the log.',
    '',
    'A hot setting can be changed while the server runs, with [`corral config set`](../guide/operate/configuration.md). All others',
    'need a restart.',
    '',
    'A line `server.N=host:quorumPort:electionPort[:role][;[address:]clientPort]` names a member of an ensemble. Two or',
    'more of them, or one with `standaloneEnabled=false`, make this server the member whose number is in the file `myid`.',
    '',
    '[The variables of Bitnami’s image](../guide/operate/image.md) are read too (`ZOO_SERVER_ID`, `ZOO_PORT_NUMBER`, `ZOO_ENABLE_ADMIN_SERVER`,',
    '`ZOO_CFG_<key>` and so on). An empty variable counts as not set; an unknown one is reported in the log.',
    '',
    ...sections,
    '## Four-letter words',
    '',
    `Without \`4lw.commands.whitelist\`, any caller may use ${enumerate(words.everyone)};`,
    `stat shows other machines only their own connection. ${enumerate(words.local)} are limited`,
    'to local callers. With the setting, only the listed words and srvr are enabled.',
    '',
    'A word that is not listed names only the nodes that its caller may list, by its address and certificate. dump, wchc and wchp',
    'print `/(hidden 1)` and so on for the others, and mntr counts them in the namespace `other`. The admin commands of these words,',
    'and /metrics for mntr, follow the same rule; dump, watches and watches_by_path show all names to one who may download a snapshot.',
    '',
    '## Accepted without effect',
    '',
    'Setting one of these keys logs a warning at startup. A custom `audit.impl.class` fails startup.',
    '',
    ...table(['key', 'reason'], ignored),
    '',
  ].join('\n');
}

/** @param {Setting} setting @param {Chinese} chinese */
function chineseSettingRow(setting, chinese) {
  const { key } = setting;
  const fallback = chinese.defaultsInChinese[setting.default];
  const isInWords = setting.default.includes(' ');
  return [
    namesOf(setting, (name) => `仅 ${name}`).join('<br>'),
    escaped(isInWords ? translated(fallback, `the default of ${key}`) : (fallback ?? setting.default)),
    escaped(translated(chinese.expectsInChinese(setting.kind.expects), `the value of ${key}`)),
    statusTextsInChinese[setting.status],
    setting.isHot === true ? '是' : '',
    escaped(translated(chinese.meaningInChinese(key), `the setting ${key}`)),
  ];
}

/** @param {SettingsTables} tables @param {Chinese} chinese */
export function chineseSettingsPage({ chapters, ignoredKeys, words }, chinese) {
  const head = ['写法', '默认值', '取值', '是否生效', '可热更新', '含义'];
  const sections = chapters.flatMap(({ title, settings }) => {
    const body = settings.map((setting) => chineseSettingRow(setting, chinese));
    return [`## ${translated(chinese.chaptersInChinese[title], `the chapter ${title}`)}`, '', ...table(head, body), ''];
  });
  const ignored = ignoredKeys.map(({ key, reason }) => [
    `\`${key}\``,
    translated(reasonsInChinese[reason], `the reason for ignoring ${key}`),
  ]);
  return [
    generated('the tables in packages/config/src and packages/console/src/strings'),
    '',
    '# 配置项',
    '',
    '[English](settings.md)',
    '',
    '配置文件就是 ZooKeeper 的 `zoo.cfg`。带 `-D` 的配置项是 Java 服务器的系统属性：在文件中省略 `zookeeper.`，在命令行上写作 `-Dzookeeper.name=value`。全大写的名字是官方 Docker 镜像的环境变量，只在没有配置文件时读取。各来源的优先级从低到高依次是：`SERVER_JVMFLAGS`、`JVMFLAGS`、镜像的环境变量、配置文件、`-D`、命令行选项。值无效时服务器无法启动；不起作用的配置项会记入日志。',
    '',
    '可热更新的配置项能在服务器运行时用 [`corral config set`](../guide/operate/configuration.zh-CN.md) 修改，其他配置项需要重启。',
    '',
    '每一行 `server.N=host:quorumPort:electionPort[:role][;[address:]clientPort]` 定义集群的一个成员。如果有两行或更多，或者只有一行但设置了 `standaloneEnabled=false`，这台服务器就作为集群成员运行，编号取自 `myid` 文件。',
    '',
    '服务器也读取 [Bitnami 镜像的环境变量](../guide/operate/image.zh-CN.md)（`ZOO_SERVER_ID`、`ZOO_PORT_NUMBER`、`ZOO_ENABLE_ADMIN_SERVER`、`ZOO_CFG_<key>` 等）。值为空的变量视为未设置；未知的变量会记入日志。',
    '',
    ...sections,
    '## 四字命令',
    '',
    `未设置 \`4lw.commands.whitelist\` 时，任何调用方都可以使用 ${words.everyone.join('、')}；其他机器用 stat 只能看到自己的连接。${words.local.join('、')} 仅限本机使用。设置之后，只启用列出的命令和 srvr。`,
    '',
    '未列入白名单的命令只给出调用方凭地址和证书有权列出的节点名称。其余节点在 dump、wchc 和 wchp 中显示为 `/(hidden 1)` 等，在 mntr 中计入命名空间 `other`。对应的管理命令以及与 mntr 对应的 /metrics 遵循同一规则；对有权下载快照的调用方，dump、watches 和 watches_by_path 显示所有名称。',
    '',
    '## 可以设置但不起作用的配置项',
    '',
    '设置了下列配置项时，服务器启动时会记录一条警告。自定义的 `audit.impl.class` 会使服务器无法启动。',
    '',
    ...table(['配置项', '原因'], ignored),
    '',
  ].join('\n');
}
