package io.escrowmq.device.topics.messages;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;

/**
 * The paths and filters, such as those below {@code $SYS}, that have a special meaning in other
 * MQTT brokers. Stateless.
 */
public final class SystemPaths {
  /** The paths of the events that the server publishes begin with this prefix. */
  public static final String CLIENTS = "$SYS/clients/";

  private static final String SYSTEM = "$SYS";

  /** The path at which a Mosquitto bridge reports its state to the remote broker. */
  private static final String BRIDGE_STATE = "$SYS/broker/connection/+/state";

  private static final List<String> IN_USE =
      List.of(CLIENTS + "+/connected", CLIENTS + "+/disconnected", BRIDGE_STATE);

  private SystemPaths() {}

  private static boolean isBelow(String level, String path) {
    return path.startsWith(level)
        && (path.length() == level.length() || path.charAt(level.length()) == '/');
  }

  /** Rejects a path to which clients may not publish. */
  public static void checkPublish(String path) {
    if (isBelow(SYSTEM, path) && !DevicePaths.matches(BRIDGE_STATE, path)) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "paths below $SYS belong to the server",
          "Publish to another first level.");
    }
  }

  /**
   * Rejects filters for features of other MQTT brokers, which would silently receive nothing here:
   * {@code $queue}, and {@code $SYS} paths that are never published.
   */
  static void checkFilter(String filter) {
    if (isBelow("$queue", filter)) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "this server has no $queue subscriptions",
          "Use the form $share/NAME/FILTER.");
    }
    if (isBelow(SYSTEM, filter) && IN_USE.stream().noneMatch(it -> overlap(filter, it))) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "this server publishes nothing that matches '" + filter + "'",
          "Read statistics from the server's metrics. Client events are below " + CLIENTS + ".");
    }
  }

  /**
   * Returns whether some path matches both the filter and the pattern, which has exactly one {@code
   * +} wildcard.
   */
  private static boolean overlap(String filter, String pattern) {
    List<String> wanted = DevicePaths.levels(filter);
    List<String> path = new ArrayList<>(DevicePaths.levels(pattern));
    int wildcard = path.indexOf(DevicePaths.ONE);
    if (wildcard < wanted.size()) {
      path.set(wildcard, wanted.get(wildcard));
    }
    return DevicePaths.matches(filter, String.join("/", path));
  }
}
