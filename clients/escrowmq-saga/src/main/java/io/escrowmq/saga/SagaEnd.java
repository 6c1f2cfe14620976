package io.escrowmq.saga;

/**
 * The message on the topic {@code NAME-ended}, sent once for each saga.
 *
 * @param complete true if all steps are done; false if no step has left an effect
 * @param step the step at which the saga turned back; empty if it is complete
 * @param reason the reason why the saga turned back
 */
public record SagaEnd(String saga, String key, boolean complete, String step, String reason) {
  /**
   * Parses the body of such a message.
   *
   * @throws IllegalArgumentException if the body is that of another kind of message
   */
  public static SagaEnd parse(String json) {
    JsonMembers end = JsonMembers.of(json);
    return new SagaEnd(
        end.text("saga"),
        end.text("key"),
        Boolean.parseBoolean(end.text("complete")),
        end.text("step"),
        end.text("reason"));
  }
}
