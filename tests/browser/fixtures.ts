// One Chromium for each test file, and a browser context for each test. A test also fails if one of its tabs logs an error
// or contacts another origin. A test that fails leaves a screenshot `failed-…`.

import { connect } from '@corral/client';
import type { Client } from '@corral/client';
import type { Browser, BrowserContext, BrowserContextOptions } from 'playwright-core';
import { afterAll, afterEach, test as base, expect } from 'vitest';
import { launch } from '../harness/chromium.ts';
import { Server } from '../harness/server.ts';
import type { Settings } from '../harness/server.ts';
import { Tab } from './tab.ts';

export interface Running {
  readonly server: Server;
  readonly zk: Client;
}

/** The options of the context, such as `colorScheme`, count only for the first tab of a test. */
export interface OpenOptions extends BrowserContextOptions {
  /** The server whose console to open, or the URL of any page. Default: the shared server. */
  readonly at?: Server | string;
  /** Runs before the first view is loaded. */
  readonly prepare?: (tab: Tab) => unknown;
}

const running: Running[] = [];
const tabs: Tab[] = [];
let sharedServer: Promise<Running> | undefined;
let browser: Browser | undefined;
let context: BrowserContext | undefined;

/** Starts a server whose console may write, and a client. Both end with the file. */
export async function start(settings: Settings = {}): Promise<Running> {
  const server = await Server.start({ settings: { 'console.mode': 'write', ...settings } });
  const started = { server, zk: await connect(server.connectString, { sessionTimeout: 600_000 }) };
  running.push(started);
  return started;
}

/** The default server of the file. The first call starts it, with these settings. */
export const shared = (settings?: Settings): Promise<Running> => (sharedServer ??= start(settings));

export const test = base
  .extend('server', async () => (await shared()).server)
  .extend('zk', async () => (await shared()).zk);

/** Opens a tab at a view, such as `tree?path=/a`. The tabs of one test share cookies and connections. */
export async function open(view: string, { at, prepare, ...options }: OpenOptions = {}): Promise<Tab> {
  const target = at ?? (await shared()).server;
  browser ??= await launch();
  context ??= await browser.newContext({ viewport: { width: 1280, height: 800 }, locale: 'en-US', ...options });
  context.setDefaultTimeout(180_000);
  const url = typeof target === 'string' ? target : `http://127.0.0.1:${target.adminPort}/ui/`;
  const tab = new Tab(await context.newPage(), url);
  tabs.push(tab);
  await prepare?.(tab);
  await tab.visit(view);
  return tab;
}

afterEach(async ({ task }) => {
  const last = tabs.at(-1);
  const complaints = tabs.splice(0).flatMap((tab) => tab.complaints);
  if (complaints.length > 0 || task.result?.state === 'fail')
    await last?.screenshot(`failed-${task.name.replace(/\W+/g, '-').slice(0, 60)}`).catch(() => {});
  await context?.close();
  context = undefined;
  expect(complaints).toEqual([]);
});

afterAll(async () => {
  await browser?.close();
  for (const { server, zk } of running) {
    await zk.close().catch(() => {});
    await server.close();
  }
});
