package io.escrowmq.saga;

import org.jspecify.annotations.Nullable;

/** What was read as a type is of that type, or of its wrapper. */
final class Types {
  private Types() {}

  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals", "NullAway"})
  static <T> T cast(@Nullable Object read) {
    return (T) read;
  }
}
