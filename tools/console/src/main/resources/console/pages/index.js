// @ts-check
import {lazy} from '../parts/lazy.js';
import {OverviewPage} from './overview.js';

/**
 * All pages in menu order; `count` names the overview's count of items needing attention, and `section`
 * starts a section of the menu.
 *
 * @type {Array<{name: string, view: any, count?: string, section?: string, isHidden?: boolean}>}
 */
export const PAGES = [
  {name: 'overview', view: OverviewPage},
  {name: 'topics', view: lazy(async () => (await import('./topics.js')).Topics), section: 'messaging'},
  {name: 'groups', view: lazy(async () => (await import('./groups.js')).Groups), count: 'groups'},
  {name: 'messages', view: lazy(async () => (await import('./messages.js')).Messages)},
  {name: 'dead-letters', view: lazy(async () => (await import('./dead-letters.js')).DeadLetters), count: 'deadLetters'},
  {name: 'delayed', view: lazy(async () => (await import('./delayed.js')).Delayed)},
  {name: 'transactions', view: lazy(async () => (await import('./transactions.js')).Transactions), count: 'transactions', section: 'transactions'},
  {name: 'outboxes', view: lazy(async () => (await import('./outboxes.js')).Outboxes)},
  {name: 'sagas', view: lazy(async () => (await import('./sagas.js')).Sagas)},
  {name: 'streams', view: lazy(async () => (await import('./streams.js')).Streams), count: 'streams', section: 'processing'},
  {name: 'sql', view: lazy(async () => (await import('./sql.js')).Sql)},
  {name: 'devices', view: lazy(async () => (await import('./devices.js')).Devices), section: 'edge'},
  {name: 'links', view: lazy(async () => (await import('./links.js')).Links)},
  {name: 'cluster', view: lazy(async () => (await import('./cluster.js')).ClusterPage), section: 'administration'},
  {name: 'recovery', view: lazy(async () => (await import('./recovery.js')).Recovery)},
  {name: 'archive', view: lazy(async () => (await import('./archive.js')).Archive)},
  {name: 'access', view: lazy(async () => (await import('./access.js')).Access)},
  {name: 'quotas', view: lazy(async () => (await import('./quotas.js')).Quotas)},
  {name: 'configuration', view: lazy(async () => (await import('./configuration.js')).Configuration)},
  {name: 'audit', view: lazy(async () => (await import('./audit.js')).Audit)},
  {name: 'search', view: lazy(async () => (await import('./search.js')).Search), isHidden: true},
];
