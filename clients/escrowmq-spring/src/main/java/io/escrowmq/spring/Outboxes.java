package io.escrowmq.spring;

import io.escrowmq.spring.internal.client.SharedClient;
import java.util.Optional;

/** Creates an application's {@link Outbox}. */
public final class Outboxes {

  private Outboxes() {}

  /**
   * Creates an outbox with the {@link OutboxSettings#defaults}, which connects at the first
   * message.
   *
   * @param group identifies this application to the server; all its instances, and no other
   *     application, use the same name
   * @param database the database whose transactions messages join. If it is empty, every send
   *     within a transaction fails, unless the mode is {@link TransactionMode#AFTER_COMMIT}
   */
  public static Outbox create(
      ServerAddress address,
      String group,
      TransactionMode mode,
      Optional<BusinessDatabase> database) {
    return create(address, OutboxSettings.defaults(group, mode, database.isPresent()), database);
  }

  /** Creates an outbox with the given settings. */
  public static Outbox create(
      ServerAddress address, OutboxSettings settings, Optional<BusinessDatabase> database) {
    SharedClient client =
        new SharedClient(
            address, settings.group().orElse(SharedClient.UNNAMED), settings.compressBatches());
    return new Outbox(client, Implementation.load().sender(client, settings, database), settings);
  }
}
