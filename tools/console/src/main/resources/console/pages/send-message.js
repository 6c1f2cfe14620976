// @ts-check
import {request} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {go} from '../app/router.js';
import {Change, Field} from '../parts/dialog.js';

/**
 * Sends a message, to test a consumer.
 *
 * @param {{topic: string, close: () => void}} props
 */
export function SendMessage({topic, close}) {
  const [body, setBody] = useState('');
  const [key, setKey] = useState('');
  const [tag, setTag] = useState('');
  const keys = key.split(/\s+/).filter(Boolean);
  const run = async () => {
    const sent = await request('POST', 'messages', {body: {topic, body, keys, tag: tag || undefined}});
    if (sent.offset !== undefined) {
      go(['messages', sent.topic, sent.queue, sent.offset], {topic});
    }
    return t('send.done', {topic, queue: sent.queue});
  };
  return html`<${Change} title=${t('send.title', {topic})} action=${t('send')} ready=${body !== ''}
      command=${command(['message', 'send'], [topic, body || 'BODY'], {key: keys, tag: tag || undefined})} run=${run} close=${close}>
    <${Field} label=${t('message.body')} name="body" value=${body} onChange=${setBody} long required focus />
    <${Field} label=${t('message.keys')} name="keys" value=${key} onChange=${setKey} hint=${t('send.keys.hint')} />
    <${Field} label=${t('message.tag')} name="tag" value=${tag} onChange=${setTag} />
  <//>`;
}
