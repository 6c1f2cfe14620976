// @ts-check
import {Frame} from './app/frame.js';
import {speak} from './app/i18n.js';
import {finishOidc} from './app/oidc.js';
import {html, render} from './app/preact.js';
import {greet, watchConnection} from './app/session.js';
import {ErrorBoundary} from './parts/boundary.js';

watchConnection();
await Promise.all([speak(), greet()]);
await finishOidc();
render(html`<${ErrorBoundary}><${Frame} /><//>`, /** @type {HTMLElement} */ (document.getElementById('console')));
