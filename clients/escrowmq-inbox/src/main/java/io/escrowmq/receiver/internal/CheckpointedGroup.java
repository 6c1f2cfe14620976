package io.escrowmq.receiver.internal;

import io.escrowmq.light.EscrowClient;
import java.util.List;
import java.util.function.Supplier;

/**
 * A group with checkpoints, as its brokers know it.
 *
 * @param application empty if the application has no name
 * @param sharesInbox whether the group handles dead letters, and records them in the inbox of the
 *     group that has given them up
 */
public record CheckpointedGroup(
    Supplier<EscrowClient> client,
    String application,
    String name,
    List<String> topics,
    boolean sharesInbox) {

  public CheckpointedGroup(
      Supplier<EscrowClient> client, String application, String name, List<String> topics) {
    this(client, application, name, topics, false);
  }

  public CheckpointedGroup withSharedInbox(boolean shared) {
    return new CheckpointedGroup(client, application, name, topics, shared);
  }
}
