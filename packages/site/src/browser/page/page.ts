// Shared by the page scripts: language, site root, DOM creation and lazy loading of assets.

import { say } from '../../common/strings.ts';
import type { Language, StringName } from '../../common/strings.ts';

export const language = document.documentElement.lang as Language;
/** URL of the site's root directory. */
export const root = new URL('..', (document.currentScript as HTMLScriptElement).src);

export const text = (name: StringName, values?: Record<string, string | number>): string => say(language, name, values);

/** Makes an element. Strings among the children become text, never markup. */
export function element<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  properties: Partial<HTMLElementTagNameMap[Tag]> = {},
  ...children: (Node | string)[]
): HTMLElementTagNameMap[Tag] {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

/** Values that the scripts in `assets` have exported, by name. */
const loaded = ((globalThis as { corralSite?: Record<string, unknown> }).corralSite ??= {});

/** Loads a script from `assets` and returns the value that it exports. Rejects with a message for the site's user. */
export async function load<T>(name: string): Promise<T> {
  if (!Object.hasOwn(loaded, name)) {
    const file = `assets/${name}.js`;
    await new Promise((resolve, reject) => {
      const onerror = (): void => reject(new Error(text('notLoaded', { file })));
      document.head.append(element('script', { src: new URL(file, root).href, onload: resolve, onerror }));
    });
  }
  return loaded[name] as T;
}
