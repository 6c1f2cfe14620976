package io.escrowmq.saga;

import io.escrowmq.light.internal.JsonElement;
import java.time.Duration;

/**
 * The reply to a command.
 *
 * @param members the JSON members that every server accepts, without the token
 * @param extension further JSON members, each preceded by a comma. They are sent only if the
 *     command has an attempt number, which older servers omit
 * @param feature the name of a feature that older servers lack; such a server gets a failure that
 *     names the feature, instead of this reply. Empty if the reply suits every server
 */
record StepReply(String members, String extension, String feature) {
  static final StepReply DONE = done(PayloadCodec.NULL, false);

  private static final int MAX_REASON_LENGTH = 1_000;

  StepReply(String members) {
    this(members, "", "");
  }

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

  /**
   * Returns a failure reply that makes the server wait {@code retryAfter} (zero to one day) before
   * the next attempt.
   */
  static StepReply failed(String reason, Duration retryAfter) {
    return new StepReply(
        failed(reason).members, ",\"retryAfterMs\":" + retryAfter.toMillis(), "a retry policy");
  }

  /** Returns the reply that tells the server that the step will be answered later. */
  static StepReply pending() {
    return new StepReply("\"pending\":true", "", "a step that is answered later");
  }

  /**
   * Returns this reply with the identity of its sender, from which the server detects two services
   * that serve one step.
   *
   * @param serviceId the same in all instances that share a database; 1 to 200 characters
   * @param serviceName the name that operators see; up to 200 characters
   */
  StepReply from(String serviceId, String serviceName) {
    String identity =
        ",\"service\":"
            + JsonElement.quote(serviceId)
            + ",\"serviceName\":"
            + JsonElement.quote(serviceName);
    return new StepReply(members, extension + identity, feature);
  }

  /** Returns the command's attempt, from 1; 0 if the server is too old to number attempts. */
  static int attemptOf(JsonMembers command) {
    return command.has("attempt") ? Integer.parseInt(command.json("attempt")) : 0;
  }

  /** Returns the reason, truncated, as a JSON string. */
  static String reason(String text) {
    return JsonElement.quote(text.substring(0, Math.min(text.length(), MAX_REASON_LENGTH)));
  }

  boolean isFailure() {
    return members.startsWith("\"failed\"");
  }

  /**
   * Returns the result that interceptors receive. Throws {@link IllegalStateException} if this
   * reply is a failure.
   */
  StepInterceptor.Result result() {
    if (isFailure()) {
      throw new IllegalStateException(JsonMembers.of("{" + members + "}").text("failed"));
    }
    if (members.startsWith("\"refused\"")) {
      return StepInterceptor.Result.REFUSED;
    }
    return members.startsWith("\"pending\"")
        ? StepInterceptor.Result.PENDING
        : StepInterceptor.Result.DONE;
  }

  String to(JsonMembers command) {
    String start = "{\"token\":" + command.json("token") + ",";
    if (command.has("attempt")) {
      return start + members + extension + ",\"attempt\":" + command.json("attempt") + "}";
    }
    if (feature.isEmpty()) {
      return start + members + "}";
    }
    String tooOld =
        "this server is too old for " + feature + ": upgrade the server. The reply was ";
    return start + failed(tooOld + members).members + "}";
  }
}
