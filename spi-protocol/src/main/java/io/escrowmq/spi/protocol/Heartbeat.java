package io.escrowmq.spi.protocol;

import java.util.List;
import java.util.Set;

/**
 * The registration data in a client's heartbeat.
 *
 * @param producerGroups the client's producer groups
 * @param consumers the client's consumer group memberships
 */
public record Heartbeat(String clientId, Set<String> producerGroups, List<Consumer> consumers) {

  public Heartbeat {
    producerGroups = Set.copyOf(producerGroups);
    consumers = List.copyOf(consumers);
  }

  /** Whether the members share the messages or each member receives all messages. */
  public enum MessageModel {
    CLUSTERING,
    BROADCASTING
  }

  /** Whether the application pulls messages or the client pushes them to a listener. */
  public enum ConsumeType {
    ACTIVELY,
    PASSIVELY
  }

  /** The start position of a group without committed offsets. */
  public enum ConsumeFrom {
    LAST_OFFSET,
    FIRST_OFFSET,
    TIMESTAMP
  }

  /**
   * Membership in one consumer group.
   *
   * @param temporary whether a group that this member creates serves one run of an application, and
   *     so keeps no messages beyond the store's retention; an existing group does not change
   * @param pops whether the member consumes only by POP, and so takes no queues in a rebalance
   * @param groupDefaults whether the member follows the group's settings; {@code from} then applies
   *     only to a group without a start position
   */
  public record Consumer(
      String group,
      ConsumeType type,
      MessageModel model,
      ConsumeFrom from,
      Set<Subscription> subscriptions,
      boolean temporary,
      boolean pops,
      boolean groupDefaults) {

    public Consumer {
      subscriptions = Set.copyOf(subscriptions);
    }

    /** Creates the membership of a consumer that may pull. */
    public Consumer(
        String group,
        ConsumeType type,
        MessageModel model,
        ConsumeFrom from,
        Set<Subscription> subscriptions,
        boolean temporary) {
      this(group, type, model, from, subscriptions, temporary, false, false);
    }

    /** Creates the membership of a permanent group. */
    public Consumer(
        String group,
        ConsumeType type,
        MessageModel model,
        ConsumeFrom from,
        Set<Subscription> subscriptions) {
      this(group, type, model, from, subscriptions, false, false, false);
    }
  }
}
