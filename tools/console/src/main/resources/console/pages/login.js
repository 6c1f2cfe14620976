// @ts-check
import {ApiError, loginProblem, request} from '../app/api.js';
import {t} from '../app/i18n.js';
import {startOidc} from '../app/oidc.js';
import {html, useEffect, useState} from '../app/preact.js';
import {logIn} from '../app/session.js';
import {useStore} from '../app/store.js';
import {Field} from '../parts/dialog.js';
import {Problem} from '../parts/problem.js';

export function Login() {
  const [user, setUser] = useState('');
  const [secret, setSecret] = useState('');
  const [methods, setMethods] = useState(/** @type {LoginMethods} */ ({ldap: false, oidc: false}));
  const error = useStore(loginProblem);
  useEffect(() => {
    request('GET', 'session/methods').then(setMethods, show);
    return () => loginProblem.set(undefined);
  }, []);
  const submit = (/** @type {Event} */ event) => {
    event.preventDefault();
    attempt(() => logIn(user, secret));
  };
  return html`<main class="login">
    <form onSubmit=${submit}>
      <h1>EscrowMQ</h1>
      ${methods.oidc && html`<button type="button" class="primary" name="oidc" onClick=${() => attempt(startOidc)}>
          ${t('login.oidc')}
        </button>`}
      ${(methods.oidc || methods.ldap) && html`<p class="way">${t(methods.ldap ? 'login.ldap' : 'login.local')}</p>`}
      <${Field} label=${t('login.user')} name="user" value=${user} onChange=${setUser} autocomplete="username" required focus />
      <${Field} label=${t('login.secret')} name="secret" type="password" value=${secret} onChange=${setSecret}
        autocomplete="current-password" required />
      ${error?.code === 'NOT_AUTHENTICATED'
        ? html`<p class="problem" role="alert">${t('login.wrong')}</p>`
        : html`<${Problem} error=${error} />`}
      <button class=${methods.oidc ? '' : 'primary'} name="log-in">${t('login')}</button>
    </form>
  </main>`;
}

/** @param {() => Promise<void>} login */
function attempt(login) {
  loginProblem.set(undefined);
  login().catch(show);
}

/** @param {unknown} problem */
function show(problem) {
  if (!(problem instanceof ApiError)) {
    throw problem;
  }
  loginProblem.set(problem);
}
