package io.escrowmq.benchmarks.speed.shared;

import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Sends messages to one topic through a product's own client. For use by one thread. */
public interface MessageSender extends AutoCloseable {

  /** Starts a send. Returns null if the client has no capacity for the message. */
  @Nullable Future<?> trySend();

  /**
   * Starts a send.
   *
   * @param completion receives null after the acknowledgement, or else the failure; on any thread
   * @return false if the client has no capacity for the message
   */
  boolean trySend(Consumer<@Nullable Throwable> completion);

  /** Sends a message and waits for the acknowledgement. */
  void sendAndWait() throws Exception;

  @Override
  void close();
}
