package io.escrowmq.light;

import io.escrowmq.light.internal.MessageView;
import io.escrowmq.light.internal.receiving.Delivery;
import io.escrowmq.light.internal.receiving.FetchedBatch;
import io.escrowmq.light.internal.receiving.OrderScope;
import io.escrowmq.light.internal.receiving.ProgressReporter;
import org.jspecify.annotations.Nullable;

/** A {@link Delivery} with its broker. */
abstract class InFlightMessage extends Delivery {

  private final Received.Origin origin;

  InFlightMessage(
      MessageView message,
      @Nullable OrderScope scope,
      FetchedBatch batch,
      Received.Origin origin,
      @Nullable ProgressReporter reporter) {
    super(message, scope, batch, reporter);
    this.origin = origin;
  }

  final ServerChannel broker() {
    return origin.broker();
  }

  final Received.Origin origin() {
    return isRepeated()
        ? new Received.Origin(origin.clientContext(), origin.broker(), origin.ordered())
        : origin;
  }

  /** Called before the message is sent back for a retry or as a dead letter. */
  void beforeSendBack() {}
}
