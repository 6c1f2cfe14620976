package io.escrowmq.broker;

import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.operating.StoredRequestModes;
import io.escrowmq.broker.topics.GroupCodec;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RequestModes;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;

/**
 * Builds the table rows for topics, groups, request modes and consumer offsets as mutations, for
 * tools that populate a store before a broker opens it. Must not be used on the store of a running
 * broker, which also keeps this state in memory.
 */
public final class InitialStateRows {

  private InitialStateRows() {}

  public static Mutation.Put topic(TopicConfig topic) {
    return TopicManager.putOf(topic);
  }

  /**
   * Returns the row of a consumer group. The group's retry topic needs a separate row.
   *
   * @param createdMs the creation time, in milliseconds since the epoch
   */
  public static Mutation.Put group(GroupConfig group, long createdMs) {
    return new Mutation.Put(
        GroupCodec.TABLE, GroupCodec.key(group.name()), GroupCodec.value(group, createdMs));
  }

  public static Mutation.Put requestMode(RequestModes.Mode mode) {
    return StoredRequestModes.putOf(mode);
  }

  /**
   * Returns the row of a consumer offset.
   *
   * @param offset the next offset that the group will consume
   */
  public static Mutation.Put offset(String group, QueueId queue, long offset) {
    return GroupCursors.putOf(group, queue, offset);
  }
}
