package io.escrowmq.saga;

import io.escrowmq.light.internal.JsonElement;

/**
 * The reply to a command.
 *
 * @param members the members of the reply's JSON, without the token
 */
record StepReply(String members) {
  static final StepReply DONE = done(PayloadCodec.NULL, false);

  private static final int MAX_REASON_LENGTH = 1_000;

  static StepReply done(String json, boolean wantsConfirmation) {
    return new StepReply("\"done\":" + json + (wantsConfirmation ? ",\"confirm\":true" : ""));
  }

  static StepReply composed(String step, String json) {
    return new StepReply("\"done\":" + json + ",\"step\":" + JsonElement.quote(step));
  }

  static StepReply refused(String reasonAsJson, boolean wantsUndo) {
    return new StepReply("\"refused\":" + reasonAsJson + (wantsUndo ? ",\"undo\":true" : ""));
  }

  static StepReply failed(String reason) {
    return new StepReply("\"failed\":" + reason(reason));
  }

  /** Returns the reason, truncated, as a JSON string. */
  static String reason(String text) {
    return JsonElement.quote(text.substring(0, Math.min(text.length(), MAX_REASON_LENGTH)));
  }

  String to(JsonMembers command) {
    return "{\"token\":" + command.json("token") + "," + members + "}";
  }
}
