package io.escrowmq.spi.protocol;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The configuration of a consumer group.
 *
 * @param consumes if false, the group's pulls are rejected
 * @param broadcasts if false, members in broadcast mode are rejected
 * @param ordered whether members consume each queue in order; applies to consumers that do not
 *     choose themselves
 * @param notifies whether members are notified of membership changes immediately; otherwise they
 *     notice at their next rebalance, every 20 s
 * @param retryQueues the number of queues of the retry topic
 * @param maxRetries the number of retries before a message becomes a dead letter; applies if the
 *     client sets no limit of its own
 * @param attributes the attributes by name, without the {@code +} or {@code -} that RocketMQ's
 *     tools prepend to add or delete one
 * @param others settings that admin tools write and read back but that this broker ignores, under
 *     the names that the tools use
 * @param retryPolicy the backoff before a message that a consumer failed to process is redelivered
 */
public record GroupConfig(
    String name,
    boolean consumes,
    boolean broadcasts,
    boolean ordered,
    boolean notifies,
    int retryQueues,
    int maxRetries,
    Map<String, String> attributes,
    Map<String, String> others,
    RetryPolicy retryPolicy) {

  /** An exponential policy reaches its maximum within this number of retries. */
  private static final int MAX_DOUBLINGS = 64;

  public GroupConfig {
    attributes = Map.copyOf(attributes);
    others = Map.copyOf(others);
  }

  /** Returns a copy in which these attributes are set. The other attributes keep their values. */
  public GroupConfig withAttributes(Map<String, String> changed) {
    Map<String, String> all = new HashMap<>(attributes);
    all.putAll(changed);
    return new GroupConfig(
        name,
        consumes,
        broadcasts,
        ordered,
        notifies,
        retryQueues,
        maxRetries,
        all,
        others,
        retryPolicy);
  }

  /** Returns the delays of the retries, of which the last repeats; empty for the delay levels. */
  public List<Long> retryDelaysMs() {
    int retries =
        retryPolicy instanceof RetryPolicy.Customized listed
            ? listed.delaysMs().size()
            : MAX_DOUBLINGS;
    List<Long> delays = new ArrayList<>();
    IntStream.range(0, retries).forEach(retry -> retryPolicy.delayMs(retry).ifPresent(delays::add));
    while (delays.size() > 1 && delays.getLast().equals(delays.get(delays.size() - 2))) {
      delays.removeLast();
    }
    return delays;
  }

  /** Returns the configuration of a group without restrictions. */
  public static GroupConfig of(String name, int maxRetries) {
    return new GroupConfig(
        name, true, true, false, true, 1, maxRetries, Map.of(), Map.of(), RetryPolicy.LEVELS);
  }
}
