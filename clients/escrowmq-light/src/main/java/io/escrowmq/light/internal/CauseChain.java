package io.escrowmq.light.internal;

import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Iterates over the causes of an exception. */
public final class CauseChain {

  /** A limit is needed because causes may form a cycle. */
  private static final int MAX_DEPTH = 100;

  private CauseChain() {}

  /** Returns the exception and its causes. */
  public static Stream<Throwable> of(@Nullable Throwable failure) {
    return Stream.<@Nullable Throwable>iterate(
            failure, cause -> cause != null, cause -> cause == null ? null : cause.getCause())
        .limit(MAX_DEPTH)
        .map(Objects::requireNonNull);
  }

  /** Returns the first of the exception and its causes that has the given type. */
  public static <T> Optional<T> find(@Nullable Throwable failure, Class<T> type) {
    return of(failure).filter(type::isInstance).map(type::cast).findFirst();
  }
}
