package io.escrowmq.broker.layouts;

import java.util.Map;

/**
 * The messages of a resized topic's queue that must wait, for a group that keeps the order by key.
 * Messages without a key never wait.
 *
 * @param limit the first offset at which any key may have unread messages in another queue
 * @param byKey by the hash of a key that is failing or running in an earlier layout, the first
 *     offset that waits for it
 */
public record KeyLimits(long limit, Map<Long, Long> byKey) {

  public static final KeyLimits NONE = new KeyLimits(ResizeGate.NO_LIMIT, Map.of());
}
