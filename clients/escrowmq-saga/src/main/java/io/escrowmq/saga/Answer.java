package io.escrowmq.saga;

import io.escrowmq.light.internal.Json;

/**
 * The reply to a command.
 * @param members the members of the reply's JSON, without the token
 */
record Answer(String members) {
  static final Answer DONE = done(Payloads.NULL, false);

  private static final int LONGEST_REASON = 1_000;

  static Answer done(String json, boolean wantsConfirmation) {
    return new Answer("\"done\":" + json + (wantsConfirmation ? ",\"confirm\":true" : ""));
  }

  static Answer composed(String step, String json) {
    return new Answer("\"done\":" + json + ",\"step\":" + Json.quote(step));
  }

  static Answer refused(String reasonAsJson, boolean wantsUndo) {
    return new Answer("\"refused\":" + reasonAsJson + (wantsUndo ? ",\"undo\":true" : ""));
  }

  static Answer failed(String reason) {
    return new Answer("\"failed\":" + reason(reason));
  }

  /**
   * Returns the reason, truncated, as a JSON string.
   */
  static String reason(String text) {
    return Json.quote(text.substring(0, Math.min(text.length(), LONGEST_REASON)));
  }

  String to(Members command) {
    return "{\"token\":" + command.json("token") + "," + members + "}";
  }
}
