package io.escrowmq.spi.storage;

/** A handle that cancels a registration. */
@FunctionalInterface
public interface Registration extends AutoCloseable {

  /**
   * Cancels the registration. After this method returns, the listener is not called again, but a
   * call in progress may finish. Idempotent.
   */
  @Override
  void close();
}
