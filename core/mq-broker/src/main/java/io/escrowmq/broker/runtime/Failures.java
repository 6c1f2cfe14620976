package io.escrowmq.broker.runtime;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.StorageException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns every failure into what the door promises: a {@link BrokerException}. */
public final class Failures {

  private static final Logger LOG = LoggerFactory.getLogger(Failures.class);

  private Failures() {}

  /** The refusal that tells a client about this failure. */
  public static BrokerException of(Throwable failure) {
    Throwable cause = bare(failure);
    return switch (cause) {
      case BrokerException refused -> refused;
      case StorageException refused -> of(refused);
      default -> internal(cause);
    };
  }

  private static Throwable bare(Throwable failure) {
    Throwable cause = failure;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  /** Runs a blocking call of the door. */
  public static <T> T translate(Supplier<T> call) {
    try {
      return call.get();
    } catch (BrokerException e) {
      throw e;
    } catch (RuntimeException e) {
      throw of(e);
    }
  }

  /** Runs a blocking call of the door that has no result. */
  public static void run(Runnable call) {
    boolean _ =
        translate(() -> {
          call.run();
          return true;
        });
  }

  /**
   * Runs a blocking call of the door whose parameters may be impossible.
   *
   * @param remedy where to find out what is possible
   */
  public static <T> T translate(Supplier<T> call, String remedy) {
    return translate(() -> {
      try {
        return call.get();
      } catch (IllegalArgumentException e) {
        throw new BrokerException(
            ErrorCode.INVALID_PARAMETER, String.valueOf(e.getMessage()), remedy);
      }
    });
  }

  /** Runs a non-blocking call of the door; whatever it throws fails the stage. */
  public static <T> CompletionStage<T> translateStage(Supplier<CompletionStage<T>> call) {
    try {
      return call.get();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(of(e));
    }
  }

  /** The same stage, failing with a bare {@link BrokerException}. */
  public static <T> CompletionStage<T> unwrapped(CompletionStage<T> stage) {
    CompletableFuture<T> result = new CompletableFuture<>();
    stage.whenComplete((value, failure) -> {
      if (failure == null) {
        result.complete(value);
      } else {
        result.completeExceptionally(of(failure));
      }
    });
    return result;
  }

  /**
   * Waits for a write on a thread that may block. One that is interrupted waits no longer: the
   * write may happen or not.
   */
  public static <T> T await(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get();
    } catch (ExecutionException e) {
      throw of(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BrokerException(
          ErrorCode.NOT_SERVING,
          "the broker ended before the store had answered; the write may have happened",
          "Ask the broker that serves now whether it did, or write again.");
    }
  }

  /**
   * Says that something failed in the background and is tried again. A store that is gone, as when
   * another server takes a shard over, says so in a line; everything else needs its stack trace.
   *
   * @param what that failed
   */
  public static void sayAgain(Logger log, String what, RuntimeException failure) {
    Throwable refusal = bare(failure);
    Throwable cause = refusal instanceof BrokerException ? refusal.getCause() : refusal;
    if (cause instanceof StorageException.Fenced || cause instanceof StorageException.Closed) {
      log.info("{} waits: {}", what, cause.getMessage());
    } else {
      log.warn("{} failed: {}; trying again", what, failure.getMessage(), failure);
    }
  }

  private static BrokerException of(StorageException refused) {
    ErrorCode code =
        switch (refused) {
          case StorageException.Overloaded _ -> ErrorCode.OVERLOADED;
          case StorageException.Full _ -> ErrorCode.STORE_FULL;
          case StorageException.TooLarge _ -> ErrorCode.MESSAGE_ILLEGAL;
          case StorageException.Closed _ -> ErrorCode.NOT_SERVING;
          case StorageException.Fenced _,
              StorageException.Corrupt _,
              StorageException.Unavailable _ ->
              ErrorCode.STORE_UNAVAILABLE;
        };
    return new BrokerException(code, "" + refused.getMessage(), refused.remedy(), refused);
  }

  private static BrokerException internal(Throwable bug) {
    LOG.error("unexpected failure while serving a request", bug);
    return new BrokerException(
        ErrorCode.INTERNAL,
        "unexpected failure: " + bug,
        "This is a defect of the server: see its log, and report it.",
        bug);
  }
}
