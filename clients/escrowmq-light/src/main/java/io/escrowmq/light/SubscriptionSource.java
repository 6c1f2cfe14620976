package io.escrowmq.light;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Fetches the messages of a subscription. Thread-safe and non-blocking. */
interface SubscriptionSource {

  /** Performs periodic work. Called on the timer thread, ten times per second. */
  void tick(long nowNanos);

  /** Called when the listener pool may have capacity for more messages. */
  void resume();

  /**
   * Whether the source has determined its start position, or has found that the topic does not
   * exist yet.
   */
  boolean hasStarted();

  /** Returns the failure that prevents receiving from some or all brokers. */
  Optional<ClientException> currentFailure();

  /** Called when the subscription begins to close. */
  default void beginToClose() {}

  /** Sends the final requests to the brokers and leaves the group. */
  CompletableFuture<?> leave();
}
