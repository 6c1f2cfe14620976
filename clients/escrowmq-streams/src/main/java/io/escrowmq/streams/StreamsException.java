package io.escrowmq.streams;

import io.escrowmq.streams.runtime.responses.ResponseFutures;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a topology cannot run or its state cannot be read. The message describes the remedy.
 */
public final class StreamsException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  StreamsException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  static StreamsException of(RuntimeException failure) {
    return new StreamsException(ResponseFutures.describe(failure), failure);
  }

  static StreamsException ofQuery(String store, RuntimeException failure) {
    return new StreamsException(
        store + " cannot be read: " + ResponseFutures.describe(failure), failure);
  }
}
