package io.escrowmq.saga;

import org.jspecify.annotations.Nullable;

/**
 * Casts deserialized values. The casts are safe, because a value that was deserialized as {@code T}
 * is an instance of {@code T} or, for a primitive, of its wrapper class.
 */
final class UncheckedCasts {
  private UncheckedCasts() {}

  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals", "NullAway"})
  static <T> T cast(@Nullable Object read) {
    return (T) read;
  }
}
