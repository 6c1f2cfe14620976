package io.escrowmq.broker.members;

import java.util.List;
import java.util.stream.Stream;

/**
 * The evidence that an {@linkplain ConsumerGroups#isActive active} group's consumers still run.
 *
 * @param members the client ids, sorted
 * @param busy whether a consumer without membership waits for messages, or has unacknowledged ones
 * @param remainingMs the further silence after which the consumers without membership count as
 *     stopped
 */
public record GroupUse(List<String> members, boolean busy, long remainingMs) {

  public static final GroupUse NONE = new GroupUse(List.of(), false, 0);

  /** Adds the use of another topic or broker. */
  public GroupUse plus(GroupUse other) {
    return new GroupUse(
        Stream.concat(members.stream(), other.members.stream()).distinct().sorted().toList(),
        busy || other.busy,
        Math.max(remainingMs, other.remainingMs));
  }
}
