// The data of a node, for reading. Long data is cut, with a note and a button for the rest.

import type { Node } from '@corral/api';
import { baseName } from '@corral/protocol';
import { textOf, utf8 } from '@corral/shell';
import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { formatBytes } from '../format.ts';
import { t } from '../strings/tree.ts';
import { Notice, Tabs, chosen } from '../ui/layout.tsx';
import { useLoad } from '../ui/load.ts';
import { Safe } from '../ui/safe.tsx';
import { Loaded } from '../ui/states.tsx';
import { Table } from '../ui/table.tsx';
import {
  bytesOf,
  formatsOf,
  guessFormat,
  gunzip,
  hexLines,
  isJson,
  jsonTokens,
  properties,
  unpackedMax,
} from './formats.ts';
import type { Format } from './formats.ts';

/** Bytes of node data shown until the user asks for the rest. */
const partBytes = 16 << 10;
/** JSON with more tokens than this is not highlighted, because each token becomes a DOM element. */
const coloredMax = 5000;

interface Content {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly text: string;
}

const views: Readonly<Record<Format, (content: Content) => ComponentChildren>> = {
  text: ({ bytes }) => <Beginning bytes={bytes} show={textOf} />,
  json: ({ text }) => <Json text={text} />,
  properties: ({ text }) => <Properties text={text} />,
  hex: ({ bytes }) => <Beginning bytes={bytes} show={hexLines} isTable />,
  gzip: ({ bytes }) => <Unpacked bytes={bytes} />,
};

export function DataView({ node }: { readonly node: Node }) {
  const content = useMemo(() => {
    const bytes = bytesOf(node);
    return { bytes, text: textOf(bytes), guess: guessFormat(node), formats: formatsOf(node) };
  }, [node.data, node.encoding]);
  if (node.masked) return <Notice>{t.masked}</Notice>;
  if (!node.data) return <p class="muted">{t.noData}</p>;
  const names = { text: t.text, json: 'JSON', properties: 'Properties', hex: 'Hex', gzip: 'gzip' };
  const options = Object.fromEntries(content.formats.map((one) => [one, names[one]])) as typeof names;
  const format = chosen('as', options, content.guess);
  return (
    <>
      <div class="row">
        <Tabs small label={t.format} param="as" options={options} fallback={content.guess} />
        <span class="grow" />
        <button class="quiet" onClick={() => download(content.bytes, baseName(node.path) || 'root')}>
          {t.download}
        </button>
      </div>
      {format === 'text' && node.encoding === 'base64' && <Notice tone="warn">{t.notText}</Notice>}
      {views[format](content)}
    </>
  );
}

function download(bytes: Content['bytes'], name: string): void {
  const href = URL.createObjectURL(new Blob([bytes], { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  URL.revokeObjectURL(href);
}

function Box({ isTable, children }: { readonly isTable?: boolean | undefined; readonly children: ComponentChildren }) {
  return (
    <pre class={isTable ? 'data unwrapped' : 'data'} role="group" aria-label={t.data} tabIndex={0}>
      {children}
    </pre>
  );
}

interface BeginningProps {
  readonly bytes: Uint8Array;
  readonly show: (bytes: Uint8Array) => string;
  readonly isTable?: boolean;
}

function Beginning({ bytes, show, isTable }: BeginningProps) {
  const [isAll, setAll] = useState(false);
  const isCut = !isAll && bytes.length > partBytes;
  return (
    <>
      <Box isTable={isTable}>
        <Safe text={show(isCut ? bytes.subarray(0, partBytes) : bytes)} lines />
      </Box>
      {isCut && (
        <div class="extent">
          {t.firstPart(formatBytes(partBytes), formatBytes(bytes.length))}
          <button onClick={() => setAll(true)}>{t.showAll}</button>
        </div>
      )}
    </>
  );
}

function Json({ text }: { readonly text: string }) {
  const tokens = useMemo(() => jsonTokens(text), [text]);
  if (tokens.length > coloredMax)
    return <Beginning bytes={utf8(tokens.map(([word]) => word).join(''))} show={textOf} />;
  return (
    <Box>
      {tokens.map(([word, kind]) =>
        kind ? (
          <span class={`json-${kind}`}>
            <Safe text={word} />
          </span>
        ) : (
          word
        ),
      )}
    </Box>
  );
}

function Properties({ text }: { readonly text: string }) {
  const [count, setCount] = useState(200);
  const entries = useMemo(() => properties(text), [text]);
  const cell = (part: string) => (
    <code class="wraps">
      <Safe text={part} max={2000} />
    </code>
  );
  return (
    <Table
      label={t.data}
      rows={entries.slice(0, count)}
      total={entries.length}
      more={count < entries.length ? () => setCount(count * 2) : undefined}
      columns={[
        { title: t.key, cell: ([key]) => cell(key) },
        { title: t.value, cell: ([, value]) => cell(value) },
      ]}
    />
  );
}

function Unpacked({ bytes }: Pick<Content, 'bytes'>) {
  const unpacked = useLoad(() => gunzip(bytes), [bytes]);
  return (
    <Loaded of={unpacked}>
      {(found) =>
        found === null ? (
          <Notice tone="warn">{t.notGzip}</Notice>
        ) : (
          <>
            {!found.isWhole && <Notice tone="warn">{t.unpackedPart(formatBytes(unpackedMax))}</Notice>}
            {isJson(found.text) ? <Json text={found.text} /> : <Beginning bytes={utf8(found.text)} show={textOf} />}
          </>
        )
      }
    </Loaded>
  );
}
