// @ts-check

/**
 * Whether this is the system topic that holds multi-message transactions.
 *
 * @param {string} topic
 */
export function isJoint(topic) {
  return topic === 'EMQ_SYS_TX_JOINT';
}
