package io.escrowmq.light;

import io.escrowmq.light.internal.StoredMessage;
import java.time.Duration;
import java.util.Optional;

/**
 * A message that a subscription has fetched. It ends once: by {@link #acknowledge}, {@link #drop},
 * {@link #giveBack}, or a {@link #retryLater} that succeeds. One thread at a time, beside renewals.
 */
interface Held {

  StoredMessage message();

  Link broker();

  /** False if somebody else may have the message by now. */
  boolean isValid();

  /** The listener is about to get it; false if it must not. */
  default boolean begin() {
    return isValid();
  }

  /** Keeps it for so much longer, if it is only lent. Does not block. */
  default void renew(Duration time) {}

  /** It is done. */
  void acknowledge();

  /** The broker hands it out again by itself. */
  void drop();

  /** It is to come again at once. */
  default void giveBack() {
    drop();
  }

  /**
   * It is to come again after a pause, or the usual one. May wait for the broker.
   *
   * @return false if the broker does not take it back: then it is still held
   */
  boolean retryLater(int attempt, Optional<Duration> pause);
}
