package io.escrowmq.light;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Where a subscription gets its messages. Thread-safe; nothing here blocks. */
interface Source {

  /** Does what is due. For the timer's thread, ten times a second. */
  void care(long nowNanos);

  /** The workers may have room for more. */
  void resume();

  /** True once it has found out where to begin, or that there is no topic yet. */
  boolean hasStarted();

  /** Why it receives nothing, or not from all brokers. */
  Optional<ClientException> trouble();

  /** The workers begin to close. */
  default void beginToClose() {}

  /** Says its last words to the brokers. */
  CompletableFuture<?> leave();
}
