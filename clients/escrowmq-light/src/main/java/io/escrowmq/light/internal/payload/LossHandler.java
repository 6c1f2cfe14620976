package io.escrowmq.light.internal.payload;

/** Decides about the losses that a released library accepts. Thread-safe. */
public interface LossHandler {

  /** Logs each loss once for each class. */
  LossHandler LOGGING = new LoggingLossHandler();

  /**
   * Called for each payload that contains an object of which a part is not written; the subject is
   * its class. May throw an {@link IllegalArgumentException} to refuse the payload.
   */
  void onIncompleteWrite(String subject, String problem);

  /** Called for each payload that is accepted without the member of a primitive field. */
  void onAbsentPrimitives(String typeName, String problem);
}
