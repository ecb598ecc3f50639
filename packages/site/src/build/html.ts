// HTML escaping and syntax highlighting.

import hljs from 'highlight.js';

const entities: Record<string, string> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' };

export const escape = (text: string): string => text.replaceAll(/[&<>"]/g, (char) => entities[char]);

/** Renders a code block as HTML. The block is focusable, so that it scrolls by keyboard. */
export function codeBlock(code: string, syntax: string): string {
  const html = hljs.getLanguage(syntax) === undefined ? escape(code) : hljs.highlight(code, { language: syntax }).value;
  return `<div class="code" tabindex="0"><pre><code>${html}</code></pre></div>`;
}
