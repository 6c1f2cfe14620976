// @ts-check

/**
 * Whether a transaction has several messages, perhaps on several topics: the server holds it on a topic of its own.
 *
 * @param {string} topic
 */
export function isJoint(topic) {
  return topic === 'EMQ_SYS_TX_JOINT';
}
