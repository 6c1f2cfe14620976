package io.escrowmq.commandline.messages;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.text.DurationConverter;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.time.Duration;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/**
 * Repeats requests while the server restarts, fails over or throttles. A failed connection is
 * retried only if the server has answered before; otherwise the address is probably wrong. Not
 * thread-safe.
 */
final class RequestRetrier {

  private static final int TOO_MANY_REQUESTS = 429;
  private static final Set<Integer> UNAVAILABLE = Set.of(408, 502, 503, 504);
  private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(50, 1_000);

  @Option(
      names = "--retry-for",
      paramLabel = "DURATION",
      defaultValue = "30s",
      converter = DurationConverter.class,
      description = "How long to retry while the server is unavailable (${DEFAULT-VALUE})")
  String timeout = "PT30S";

  private boolean answered;

  /**
   * Runs a request until it succeeds, fails for good, or the timeout has passed.
   *
   * @param notices receives one line when the server becomes unavailable
   */
  <T> T call(Supplier<T> request, Consumer<String> notices) {
    TimeSource time = TimeSource.system();
    long firstFailureNanos = 0;
    for (int attempt = 1; ; attempt++) {
      try {
        T result = request.get();
        answered = true;
        return result;
      } catch (CliException e) {
        boolean first = attempt == 1;
        firstFailureNanos = first ? time.nanos() : firstFailureNanos;
        Duration failing = Duration.ofNanos(time.nanos() - firstFailureNanos);
        if (!isTemporary(e) || failing.compareTo(Duration.parse(timeout)) >= 0) {
          throw e;
        }
        if (first && e.httpStatus() != TOO_MANY_REQUESTS) {
          notices.accept("mq: " + e.getMessage() + "; retrying");
        }
        BACKOFF.sleep(attempt, time);
      }
    }
  }

  private boolean isTemporary(CliException e) {
    return e.httpStatus() == TOO_MANY_REQUESTS
        || UNAVAILABLE.contains(e.httpStatus())
        || (answered && e.exitCode() == ExitCode.NO_CONNECTION);
  }
}
