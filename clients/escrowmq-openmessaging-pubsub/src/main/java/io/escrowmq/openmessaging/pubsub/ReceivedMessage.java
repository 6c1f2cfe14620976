package io.escrowmq.openmessaging.pubsub;

import io.openmessaging.api.GenericMessage;
import org.jspecify.annotations.Nullable;

/** A message with its deserialized value. */
final class ReceivedMessage<T> extends GenericMessage<T> {

  private static final long serialVersionUID = 1L;

  private final transient @Nullable T value;

  ReceivedMessage(@Nullable T value) {
    this.value = value;
  }

  @Override
  public @Nullable T getValue() {
    return value;
  }
}
