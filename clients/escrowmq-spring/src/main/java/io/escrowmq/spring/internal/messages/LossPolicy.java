package io.escrowmq.spring.internal.messages;

import io.escrowmq.light.internal.payload.LossHandler;
import io.escrowmq.spring.internal.defaults.DefaultsWarnings;

/**
 * Refuses an incomplete message, or else logs and counts it.
 *
 * @param requireComplete whether a send is refused if a field or header would be omitted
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

  @Override
  public void onAbsentPrimitives(String typeName, String problem) {
    DefaultsWarnings.warnOnce(PRIMITIVES_SETTING, typeName, () -> problem + ".");
  }
}
