// @ts-check
import {ApiError} from '../app/api.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {logIn} from '../app/session.js';
import {Field} from '../parts/dialog.js';
import {Problem} from '../parts/problem.js';

export function Login() {
  const [user, setUser] = useState('');
  const [secret, setSecret] = useState('');
  const [error, setError] = useState(/** @type {ApiError | undefined} */ (undefined));
  const submit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    setError(undefined);
    try {
      await logIn(user, secret);
    } catch (problem) {
      if (!(problem instanceof ApiError)) {
        throw problem;
      }
      setError(problem);
    }
  };
  return html`<main class="login">
    <form onSubmit=${submit}>
      <h1>EscrowMQ</h1>
      <${Field} label=${t('login.user')} name="user" value=${user} onChange=${setUser} autocomplete="username" required focus />
      <${Field} label=${t('login.secret')} name="secret" type="password" value=${secret} onChange=${setSecret}
        autocomplete="current-password" required />
      ${error?.status === 401
        ? html`<p class="problem" role="alert">${t('login.wrong')}</p>`
        : html`<${Problem} error=${error} />`}
      <button class="primary">${t('login')}</button>
    </form>
  </main>`;
}
