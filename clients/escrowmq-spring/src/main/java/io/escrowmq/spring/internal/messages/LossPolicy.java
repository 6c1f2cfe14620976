package io.escrowmq.spring.internal.messages;

import io.escrowmq.light.internal.payload.LossHandler;
import io.escrowmq.spring.internal.defaults.DefaultsWarnings;
import org.springframework.messaging.converter.MessageConversionException;

/**
 * Refuses an incomplete message, or else logs and counts it.
 *
 * @param requireComplete whether a send is refused if a field or header would be omitted, and a
 *     received message if its type would be guessed
 */
public record LossPolicy(boolean requireComplete) implements LossHandler {
  public static final String COMPLETE_SETTING = "require-complete-messages";
  public static final String PRIMITIVES_SETTING = "require-primitives";

  @Override
  public void onIncompleteWrite(String subject, String problem) {
    if (requireComplete) {
      throw new IllegalArgumentException(problem);
    }
    DefaultsWarnings.warnOnce(COMPLETE_SETTING, subject, () -> problem + ".");
  }

  /** Called for each message that only resembles the type of its handler. */
  public void onGuessedType(String problem) {
    if (requireComplete) {
      throw new MessageConversionException(problem);
    }
    DefaultsWarnings.warnOnce(COMPLETE_SETTING, problem, () -> problem + ".");
  }

  @Override
  public void onAbsentPrimitives(String typeName, String problem) {
    DefaultsWarnings.warnOnce(PRIMITIVES_SETTING, typeName, () -> problem + ".");
  }
}
