package io.escrowmq.server.rest.groups;

import io.escrowmq.broker.offsets.WaitingKeySummary;

/**
 * The ordering keys of a group that wait for a failed, dead or running message.
 *
 * @param blocked the number of these keys that need an operator
 * @param messages the number of messages that wait for an earlier message of their key
 * @param failures the most failed attempts of any key's first message
 */
record WaitingKeyCounts(long keys, long blocked, long messages, int failures) {

  static WaitingKeyCounts of(WaitingKeySummary it) {
    return new WaitingKeyCounts(it.keys(), it.blocked(), it.messages(), it.failures());
  }

  WaitingKeyCounts plus(WaitingKeyCounts other) {
    return new WaitingKeyCounts(
        keys + other.keys,
        blocked + other.blocked,
        messages + other.messages,
        Math.max(failures, other.failures));
  }
}
