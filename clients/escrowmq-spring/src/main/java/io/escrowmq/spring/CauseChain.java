package io.escrowmq.spring;

import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Iterates over the causes of an exception. */
final class CauseChain {

  /** A limit is needed because causes may form a cycle. */
  private static final int MAX_DEPTH = 100;

  private CauseChain() {}

  /** Returns the exception and its causes. */
  static Stream<Throwable> of(Throwable failure) {
    return Stream.<@Nullable Throwable>iterate(
            failure, cause -> cause != null, cause -> cause == null ? null : cause.getCause())
        .limit(MAX_DEPTH)
        .map(Objects::requireNonNull);
  }
}
