package io.escrowmq.spring;

import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Goes through what an exception has behind it. */
final class Causes {

  /** Causes may go round in a circle. */
  private static final int MOST = 100;

  private Causes() {}

  /** The exception itself and its causes. */
  static Stream<Throwable> of(Throwable failure) {
    return Stream.<@Nullable Throwable>iterate(
            failure, cause -> cause != null, cause -> cause == null ? null : cause.getCause())
        .limit(MOST)
        .map(Objects::requireNonNull);
  }
}
