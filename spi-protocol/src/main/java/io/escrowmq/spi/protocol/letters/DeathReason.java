package io.escrowmq.spi.protocol.letters;

import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.Optional;

/**
 * The reason why a message became a dead letter, as far as the server knows. Stored as a property
 * of the dead letter; dead letters written by earlier versions have none.
 */
@Internal
public enum DeathReason {
  /** The group used up all attempts. */
  ATTEMPTS_USED_UP,
  /** A consumer gave up on the message before the last attempt. */
  GIVEN_UP,
  /** An operator skipped the message. */
  SKIPPED,
  /** The group's filter compares a property that is not a number with a number. */
  FILTER_FAILED;

  public static final String PROPERTY = "EMQ_DEATH_REASON";

  /** Returns the properties with this reason, or unchanged if there is no room. */
  public String in(String propertiesText) {
    return AttemptHistory.hasRoom(propertiesText)
        ? MessageProperties.set(propertiesText, PROPERTY, name())
        : propertiesText;
  }

  /** Reads the reason from a dead letter's properties. */
  public static Optional<DeathReason> of(String propertiesText) {
    String name = MessageProperties.find(propertiesText, PROPERTY).orElse("");
    for (DeathReason reason : values()) {
      if (reason.name().equals(name)) {
        return Optional.of(reason);
      }
    }
    return Optional.empty();
  }
}
