package io.escrowmq.storage.ignite;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ignite.lang.ErrorGroups;
import org.apache.ignite.lang.IgniteException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates the errors of Ignite's client. */
final class IgniteFailures {

  static final String REMEDY =
      "Check that a majority of Ignite's nodes is up and reachable at"
          + " escrowmq.storage.ignite.addresses, and that trust-store and key-store match their TLS"
          + " settings. An open store reconnects automatically.";

  private static final Logger LOG = LoggerFactory.getLogger(IgniteFailures.class);
  private static final int MAX_CAUSES = 16;

  private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(10, 250);

  private IgniteFailures() {}

  /**
   * Runs requests to Ignite, whose client also throws checked exceptions without declaring them.
   */
  static <T> T translate(Callable<T> requests) {
    try {
      return requests.call();
    } catch (StorageException e) {
      throw e;
    } catch (Exception e) {
      LOG.debug("a request to Ignite failed", e);
      if (causes(e).anyMatch(IgniteFailures::isAuthentication)) {
        throw StorageException.refused(
            "Ignite refused the user name or the password",
            "Set escrowmq.storage.ignite.username and password to those of a user of the cluster.");
      }
      throw StorageException.retriable("a request to Ignite failed: " + describe(e), REMEDY, e);
    }
  }

  /** Waits for the response to a small request, which may still take effect after a timeout. */
  static <T> T await(Supplier<CompletableFuture<T>> request) {
    return await(IgniteConnection.SHORT_TIMEOUT_MS, request);
  }

  static <T> T await(long timeoutMs, Supplier<CompletableFuture<T>> request) {
    return translate(() -> {
      try {
        return request.get().get(timeoutMs, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        throw StorageException.retriable(
            "Ignite did not respond within " + timeoutMs + " ms", REMEDY, e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw e;
      }
    });
  }

  /** Returns the first line of the innermost message, except the server's stack trace. */
  static String describe(Throwable failure) {
    return causes(failure)
        .map(Throwable::getMessage)
        .filter(message -> message != null && !message.contains("sendServerExceptionStackTrace"))
        .flatMap(message -> message.lines().limit(1))
        .reduce((_, inner) -> inner)
        .orElse(failure.getClass().getSimpleName());
  }

  /** Repeats requests after retriable errors until the timeout, for example during an election. */
  static <T> T retry(Duration timeout, Supplier<T> requests) {
    long startMs = TimeSource.system().steadyMs();
    for (int attempt = 1; ; attempt++) {
      try {
        return requests.get();
      } catch (StorageException.Unavailable e) {
        if (e.kind() != StorageException.Kind.RETRIABLE
            || Thread.currentThread().isInterrupted()
            || TimeSource.system().steadyMs() - startMs >= timeout.toMillis()) {
          throw e;
        }
        backOff(attempt);
      }
    }
  }

  /** Waits 10 ms after the first attempt, and up to 250 ms after later ones. */
  static void backOff(int attempt) {
    BACKOFF.sleep(attempt, TimeSource.system());
  }

  private static boolean isAuthentication(Throwable failure) {
    return failure instanceof IgniteException ignite
        && ignite.groupCode() == ErrorGroups.Authentication.AUTHENTICATION_ERR_GROUP.groupCode();
  }

  private static Stream<Throwable> causes(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
  }
}
