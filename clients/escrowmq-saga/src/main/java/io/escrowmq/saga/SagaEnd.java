package io.escrowmq.saga;

/**
 * The message on the topic {@code NAME-ended}: one for each saga.
 *
 * @param complete true if all steps are done; false if none has left an effect
 * @param step at which it turned back; empty if it is complete
 * @param reason why it did
 */
public record SagaEnd(String saga, String key, boolean complete, String step, String reason) {
  /**
   * Reads the body of such a message.
   *
   * @throws IllegalArgumentException if it is another one
   */
  public static SagaEnd parse(String json) {
    Members end = Members.of(json);
    return new SagaEnd(
        end.text("saga"),
        end.text("key"),
        Boolean.parseBoolean(end.text("complete")),
        end.text("step"),
        end.text("reason"));
  }
}
