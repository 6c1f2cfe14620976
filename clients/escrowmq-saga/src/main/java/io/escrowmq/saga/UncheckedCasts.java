package io.escrowmq.saga;

import org.jspecify.annotations.Nullable;

/** Casts deserialized values. A value that was read as a type has that type or its wrapper type. */
final class UncheckedCasts {
  private UncheckedCasts() {}

  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals", "NullAway"})
  static <T> T cast(@Nullable Object read) {
    return (T) read;
  }
}
