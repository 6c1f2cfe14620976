package io.escrowmq.server.rest.groups;

import io.escrowmq.broker.members.GroupUse;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Rejects the deletion of a group that is in use, because a consumer would recreate the group
 * without its offsets. A consumer without membership does not announce its end, so a deletion waits
 * to see whether another request follows.
 */
public final class GroupUseGuard {

  /** Leaves time for the deletion within the timeout of a forwarded request. */
  private static final long MAX_WAIT_MS = 8_000;

  /** Covers the rounding and drift of the brokers' clocks. */
  private static final long CLOCK_MARGIN_MS = 20;

  private GroupUseGuard() {}

  /** Rejects a group whose consumers are known to run. */
  public static void requireIdle(GroupUse use) {
    if (!use.members().isEmpty()) {
      throw ApiException.conflict(
          "GROUP_IN_USE",
          "The group has members, which would recreate it: " + String.join(", ", use.members()),
          "Stop them first.");
    }
    if (use.busy()) {
      throw ApiException.conflict(
          "GROUP_IN_USE",
          "A consumer waits for the group's messages or has unacknowledged ones, and would recreate the group",
          "Stop the consumers, including those that use HTTP, MQTT or CoAP. If they have stopped, repeat the request in %s s."
              .formatted(Math.ceilDiv(use.remainingMs(), 1_000)));
    }
  }

  /**
   * Waits until the groups' consumers count as stopped, and rejects a group whose consumer sends a
   * request meanwhile.
   *
   * @return false if the wait has reached its limit, because a consumer has made long pauses
   */
  public static boolean awaitStopped(
      Collection<String> groups, Function<String, GroupUse> uses, TimeSource time) {
    Map<String, GroupUse> before = groups.stream().collect(Collectors.toMap(it -> it, uses));
    before.values().forEach(GroupUseGuard::requireIdle);
    long remainingMs =
        before.values().stream().mapToLong(GroupUse::remainingMs).reduce(0, Math::max);
    long waitMs = Math.min(remainingMs, MAX_WAIT_MS);
    if (waitMs > 0) {
      time.sleep(Duration.ofMillis(waitMs + CLOCK_MARGIN_MS));
      before.forEach((group, use) ->
          requireSilent(group, uses.apply(group), Math.max(0, use.remainingMs() - waitMs)));
    }
    return waitMs == remainingMs;
  }

  /** Rejects a group whose use ends later than expected, which shows a further request. */
  public static void requireSilent(String group, GroupUse use, long expectedRemainingMs) {
    requireIdle(use);
    if (use.remainingMs() > expectedRemainingMs) {
      throw ApiException.conflict(
          "GROUP_IN_USE",
          "A consumer keeps asking for the messages of " + group + ", and would recreate the group",
          "Stop the consumers, including those that use HTTP, MQTT or CoAP.");
    }
  }
}
