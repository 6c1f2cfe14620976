// @ts-check
import {ApiError, loginProblem, request, session} from './api.js';
import {t} from './i18n.js';

/** The keys in the tab's storage, which outlasts the visit to the provider. */
const PAGE = 'escrowmq.login.page';
const LOGGED_OUT = 'escrowmq.login.out';

/** The provider sends the browser back to the console's own address, whichever proxy serves it. */
const redirectUri = () => location.origin + location.pathname;

/** Sends the browser to the OpenID provider. */
export async function startOidc() {
  const reauthenticate = sessionStorage.getItem(LOGGED_OUT) !== null;
  const {url} = await request('POST', 'session/oidc/start', {body: {redirectUri: redirectUri(), reauthenticate}});
  sessionStorage.setItem(PAGE, location.hash);
  location.assign(url);
}

/** Makes the provider ask again at the next login, so that the next person at this desk is not let in. */
export function noteLogOut() {
  sessionStorage.setItem(LOGGED_OUT, '');
}

/** Finishes the login if the provider has just sent the browser back, and opens the page from before. */
export async function finishOidc() {
  const answer = new URLSearchParams(location.search);
  if (!answer.has('state')) {
    return;
  }
  const page = sessionStorage.getItem(PAGE);
  sessionStorage.removeItem(PAGE);
  history.replaceState(null, '', location.pathname + (page ?? ''));
  dispatchEvent(new Event('hashchange'));
  if (page === null) {
    return; // this tab started no login, so the parameters may come from anybody's link
  }
  if (!answer.has('code')) {
    const hint = answer.get('error_description') ?? answer.get('error') ?? '';
    loginProblem.set(new ApiError(401, {detail: t('login.oidc.refused'), hint}));
    return;
  }
  try {
    const body = {redirectUri: redirectUri(), state: answer.get('state'), code: answer.get('code')};
    session.set(await request('POST', 'session/oidc/finish', {body}));
    sessionStorage.removeItem(LOGGED_OUT);
  } catch (error) {
    if (!(error instanceof ApiError)) {
      throw error;
    }
    loginProblem.set(error);
  }
}
