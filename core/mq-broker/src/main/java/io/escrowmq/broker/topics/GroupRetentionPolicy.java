package io.escrowmq.broker.topics;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.GroupConfig;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Whether a group's messages, retries and open dead letters stay beyond the store's retention until
 * the group has finished them. They do, unless an attribute says otherwise. Stateless.
 */
public final class GroupRetentionPolicy {

  /** The attribute with {@code true} or {@code false}. */
  public static final String KEEP_UNFINISHED = "keep.unfinished";

  private GroupRetentionPolicy() {}

  public static boolean keeps(GroupConfig group) {
    return !"false".equals(group.attributes().get(KEEP_UNFINISHED));
  }

  /**
   * Whether a group keeps its messages also on a server that prefers deleting to refusing sends.
   */
  public static boolean insists(@Nullable GroupConfig group) {
    return group != null && "true".equals(group.attributes().get(KEEP_UNFINISHED));
  }

  /** Returns the group with this choice; unchanged for null. */
  public static GroupConfig withKeeping(GroupConfig group, @Nullable Boolean keeps) {
    return keeps == null ? group : group.withAttributes(Map.of(KEEP_UNFINISHED, keeps.toString()));
  }

  /** Whether a change ends the keeping. */
  public static boolean shortens(GroupConfig before, GroupConfig after) {
    return keeps(before) && !keeps(after);
  }

  /** Rejects an invalid value, and an explicit request that the storage engine cannot honour. */
  static void check(GroupConfig group, boolean supported) {
    String keep = group.attributes().getOrDefault(KEEP_UNFINISHED, "false");
    if (!keep.equals("true") && !keep.equals("false")) {
      throw BrokerExceptions.invalidParameter(
          "group %s cannot have %s=%s".formatted(group.name(), KEEP_UNFINISHED, keep),
          "Use true or false.");
    }
    if (keep.equals("true") && !supported) {
      throw BrokerExceptions.invalidParameter(
          "group %s cannot keep messages: the storage engine lacks the capability RETENTION_GUARD"
              .formatted(group.name()),
          "Raise the store's retention, or use another engine.");
    }
  }
}
