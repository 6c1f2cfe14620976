// @ts-check
import {Frame} from './app/frame.js';
import {speak} from './app/i18n.js';
import {html, render} from './app/preact.js';
import {greet, watchConnection} from './app/session.js';

watchConnection();
await Promise.all([speak(), greet()]);
render(html`<${Frame} />`, /** @type {HTMLElement} */ (document.getElementById('console')));
