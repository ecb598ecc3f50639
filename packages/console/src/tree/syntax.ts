// Syntax highlighting for the editor and the data view. This file and each grammar load on demand.

import { HighlightStyle, StreamLanguage } from '@codemirror/language';
import type { Language } from '@codemirror/language';
import { highlightTree, tagHighlighter, tags } from '@lezer/highlight';
import type { Format, Token } from './formats.ts';

const grammars: Partial<Record<Format, () => Promise<Language>>> = {
  json: async () => (await import('@codemirror/lang-json')).jsonLanguage,
  yaml: async () => (await import('@codemirror/lang-yaml')).yamlLanguage,
  xml: async () => (await import('@codemirror/lang-xml')).xmlLanguage,
  properties: async () => StreamLanguage.define((await import('@codemirror/legacy-modes/mode/properties')).properties),
};

export const languageOf = async (format: Format): Promise<Language | undefined> => grammars[format]?.();

const kinds = Object.entries({
  key: [tags.propertyName, tags.tagName, tags.definition(tags.variableName), tags.heading],
  string: [tags.string, tags.quote],
  literal: [tags.number, tags.bool, tags.null, tags.attributeName, tags.labelName, tags.typeName],
  comment: [tags.comment, tags.meta],
});

/** The editor is in a shadow root, which variables reach, but classes do not. */
export const colors = HighlightStyle.define(kinds.map(([kind, tag]) => ({ tag, color: `var(--syntax-${kind})` })));
const classes = tagHighlighter(kinds.map(([kind, tag]) => ({ tag, class: kind })));

export async function tokensOf(text: string, format: Format): Promise<Token[]> {
  const language = await languageOf(format);
  const tokens: Token[] = [];
  let end = 0;
  if (language)
    highlightTree(language.parser.parse(text), classes, (from, to, kind) => {
      tokens.push([text.slice(end, from)], [text.slice(from, to), kind.split(' ').at(-1) as NonNullable<Token[1]>]);
      end = to;
    });
  return [...tokens, [text.slice(end)]];
}
