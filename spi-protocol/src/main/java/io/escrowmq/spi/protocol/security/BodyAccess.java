package io.escrowmq.spi.protocol.security;

import io.escrowmq.spi.protocol.messages.MaskedCopy;
import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.Message;
import java.util.List;
import java.util.Optional;

/**
 * Decides how much of a message's body a caller sees, and audits operators' reads. Every call that
 * shows a body to an operator passes its result through this interface, after the permission on the
 * topic has been checked. Deliveries to consumers do not. Thread-safe. The default methods restrict
 * and audit nothing.
 */
@Internal
public interface BodyAccess {
  /** The access without authentication. */
  BodyAccess UNRESTRICTED = new BodyAccess() {};

  /** Returns the access of a caller, with the caller's permissions at this moment. */
  default BodyAccess as(Caller caller) {
    return this;
  }

  /**
   * Returns the message, or a {@link io.escrowmq.spi.protocol.messages.MaskedCopy}. May block to
   * audit the read.
   */
  default Message show(Message message) {
    return message;
  }

  /**
   * Returns a JSON payload with its fields masked, or empty if the payload is withheld. May block
   * to audit the read.
   *
   * @param topic the topic of the payload
   * @param sources other topics whose data the payload may contain
   */
  default Optional<String> showJson(String topic, List<String> sources, String json) {
    return Optional.of(json);
  }

  /** Whether bodies of one of these topics are masked or withheld for the caller. */
  default boolean restricts(List<String> topics) {
    return false;
  }

  /**
   * Whether the caller sees error texts that may quote bodies of these topics. May block to audit
   * the read.
   */
  default boolean showsErrors(List<String> topics) {
    return !restricts(topics);
  }

  /**
   * Returns an error text that may quote bodies of these topics, or a notice that the text is
   * withheld.
   */
  default String showError(List<String> topics, String text) {
    return text.isEmpty() || showsErrors(topics) ? text : MaskedCopy.WITHHELD_TEXT;
  }

  /**
   * Throws with {@code NO_PERMISSION} if a copy of the message in the target topic would show a
   * masked field.
   */
  default void requireCopyable(Message message, String targetTopic) {}
}
