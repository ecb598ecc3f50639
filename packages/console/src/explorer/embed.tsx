// The explorer for any page, also one that is opened from disk. This file becomes one classic script, dist/explorer/explorer.js,
// with its styles and its worker inside, because a browser loads neither modules nor workers from file: URLs. The script defines
// the global `CorralExplorer`.

import { render } from 'preact';
import { language as currentLanguage } from '../preferences.ts';
import baseStyles from '../ui/base.css?inline';
import explorerStyles from './explorer.css?inline';
import { Explorer } from './explorer.tsx';
import InlineWorker from './worker.ts?worker&inline';

export interface MountOptions {
  /** The id of the lesson to open. Default: no lesson. */
  readonly lesson?: string | undefined;
  /** The UI language, shared by all explorers of a page. Default: the browser's. */
  readonly language?: 'en' | 'zh-CN';
  /** If true, the explorer saves its state in the page's URL fragment and restores it from there. Default: false. */
  readonly ownsAddress?: boolean;
}

/**
 * Shows an explorer in place of the content of an element. It lives in a shadow root, so styles neither enter nor leave; it is
 * light or dark as the element's `color-scheme` says. Returns a function that ends it.
 */
export function mountExplorer(element: HTMLElement, { lesson, language, ownsAddress }: MountOptions = {}): () => void {
  if (language !== undefined) currentLanguage.value = language;
  const host = document.createElement('div');
  host.lang = currentLanguage.value;
  const root = host.attachShadow({ mode: 'open' });
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(baseStyles + explorerStyles);
  root.adoptedStyleSheets = [sheet];
  element.replaceChildren(host);
  render(
    <Explorer createWorker={() => new InlineWorker()} lesson={lesson} prefix={ownsAddress ? '#' : undefined} />,
    root,
  );
  return () => {
    render(null, root);
    host.remove();
  };
}
