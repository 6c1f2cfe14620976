package io.escrowmq.simulation.cluster;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.StorageException;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/** The result of a request: a value, an error, or neither if no response has arrived. */
record Response<T>(Optional<T> value, Optional<ErrorCode> error, String reason) {

  static <T> Response<T> none() {
    return new Response<>(Optional.empty(), Optional.empty(), "no response");
  }

  /** Runs a handler, and passes on the exceptions that no simulated fault explains. */
  static <T> Response<T> of(Supplier<T> handler) {
    try {
      return new Response<>(Optional.of(handler.get()), Optional.empty(), "");
    } catch (RuntimeException e) {
      return new Response<>(
          Optional.empty(), Optional.of(errorOf(e).orElseThrow(() -> e)), e.getMessage());
    }
  }

  static Optional<ErrorCode> errorOf(Throwable failure) {
    return switch (failure) {
      case null -> Optional.empty();
      case BrokerException e when e.code() != ErrorCode.INTERNAL -> Optional.of(e.code());
      case StorageException _ -> Optional.of(ErrorCode.STORE_UNAVAILABLE);
      case RejectedExecutionException _ -> Optional.of(ErrorCode.NOT_SERVING);
      default -> errorOf(failure.getCause());
    };
  }

  boolean succeeded() {
    return value.isPresent();
  }

  boolean is(ErrorCode code) {
    return error.equals(Optional.of(code));
  }
}
