// The parts of the frame that depend on the server: who the user is, the login, and the banner for a server that is gone.

import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { can, isReachable, me, remote } from '../api/client.ts';
import { streamTrouble } from '../api/events.ts';
import { isLoginOpen, logIn, logOut, refusal } from '../api/login.ts';
import { t } from '../strings/connection.ts';
import { t as remoteText } from '../strings/remote.ts';
import { FormDialog } from '../ui/dialog.tsx';
import { Badge, Field, Notice, Page } from '../ui/layout.tsx';
import { OutcomeNotice } from '../ui/outcome.tsx';
import { useAction } from '../ui/load.ts';
import { Safe } from '../ui/safe.tsx';
import { Loading, Problem } from '../ui/states.tsx';
import { OutageNotice } from './health.tsx';
import { RemoteNotices } from './remote.tsx';

/** The server id, the user's identities, and the login or logout button. */
export function Account() {
  const action = useAction();
  if (me.value === undefined) return null;
  const { server, identities, loggedIn } = me.value;
  const names = identities
    .filter(({ scheme, id }) => scheme !== 'ip' && id !== '' && `${scheme}:${id}` !== 'token:link')
    .map(({ scheme, id }) => (scheme === 'token' ? t.administrator : id));
  return (
    <>
      {server.id !== null && <Badge>{t.server(server.id)}</Badge>}
      {can('read') && !can('write') && (
        <span title={remote() ? remoteText.readOnly : t.readOnlyWhy}>
          <Badge>{t.readOnly}</Badge>
        </span>
      )}
      {remote() && can('write') && <span class="badge writable">{remoteText.writable}</span>}
      {names.length > 0 && !remote() && (
        <Badge tone="accent">
          <Safe text={names.join(', ')} max={40} />
        </Badge>
      )}
      <button class="quiet" onClick={() => (loggedIn ? action.run(logOut) : (isLoginOpen.value = true))}>
        {loggedIn ? t.logOut : t.logIn}
      </button>
      {isLoginOpen.value && <LoginDialog />}
    </>
  );
}

function LoginDialog() {
  const schemes = remote() ? (['token'] as const) : (['digest', 'sasl', 'token'] as const);
  const [scheme, setScheme] = useState<(typeof schemes)[number]>(schemes[0]);
  const user = useRef<HTMLInputElement>(null);
  const secret = useRef<HTMLInputElement>(null);
  const submit = () => {
    const { value } = secret.current!;
    return logIn(
      scheme === 'token' ? { scheme, token: value } : { scheme, user: user.current!.value, password: value },
    );
  };
  return (
    <FormDialog title={t.logIn} verb={t.logIn} onSubmit={submit} onClose={() => (isLoginOpen.value = false)}>
      <Field label={t.scheme}>
        <select value={scheme} onChange={(event) => setScheme(event.currentTarget.value as typeof scheme)}>
          {schemes.map((name) => (
            <option value={name}>{t[name]}</option>
          ))}
        </select>
      </Field>
      {scheme !== 'token' && (
        <Field label={t.user}>
          <input ref={user} required autofocus autocomplete="username" />
        </Field>
      )}
      <Field label={scheme === 'token' ? t.token : t.password}>
        <input ref={secret} type="password" required autocomplete="current-password" />
      </Field>
    </FormDialog>
  );
}

/** Connection, stream and login warnings below the top bar. */
export function Banner() {
  const trouble = streamTrouble.value;
  return (
    <div class="banner">
      {!isReachable.value && <Notice tone="bad">{t.gone}</Notice>}
      {isReachable.value && (remote() ? <RemoteNotices /> : <OutageNotice />)}
      {isReachable.value && trouble && <Notice tone="warn">{t[trouble]}</Notice>}
      {me.value && !can('read') && (
        <Notice tone="warn">
          {remote() ? remoteText.tokenNeeded : t.loginNeeded}{' '}
          <button onClick={() => (isLoginOpen.value = true)}>{t.logIn}</button>
        </Notice>
      )}
      <Problem error={refusal.value} />
      <OutcomeNotice />
    </div>
  );
}

interface GateProps {
  readonly title: string;
  readonly needs?: 'read' | 'inspect' | undefined;
  readonly children: ComponentChildren;
}

/** Shows a page once the user may see it. The page stays when a login runs out, so that an edit in it is not lost. */
export function Gate({ title, needs = 'read', children }: GateProps) {
  const wasAdmitted = useRef(false);
  wasAdmitted.current ||= can(needs);
  if (wasAdmitted.current) return <>{children}</>;
  const isAsking = me.value === undefined && isReachable.value && refusal.value === undefined;
  return (
    <Page title={title} hint={can('read') && t.inspectNeeded}>
      {isAsking && <Loading />}
    </Page>
  );
}
