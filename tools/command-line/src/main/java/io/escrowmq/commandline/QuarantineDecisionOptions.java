package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.RestFields;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** The options of {@code mq recovery release} and {@code discard}, and their confirmed request. */
final class QuarantineDecisionOptions {

  private static final List<String> REASONS = List.of("NO_TRANSACTION", "SENDER_UNKNOWN");

  @Option(
      names = "--reason",
      required = true,
      paramLabel = "TEXT",
      description = "Why you decide so, for the audit log")
  private String reason = "";

  @Option(
      names = "--only",
      paramLabel = "CAUSE",
      description = "Only the messages quarantined for no-transaction, or for sender-unknown")
  private @Nullable String only;

  @Option(names = "--group", paramLabel = "GROUP", description = "Only the messages of this group")
  private @Nullable String group;

  @Option(
      names = "--message",
      paramLabel = "ID",
      split = ",",
      description = "Only these messages, at most 1,000; repeatable")
  private @Nullable List<String> messageIds;

  @Mixin private ConfirmationOption confirmation = new ConfirmationOption();

  /**
   * Counts the messages, asks for a confirmation, and decides on exactly that many.
   *
   * @param effect the consequence of the decision, for the question
   */
  int decide(AdminApiClient api, String eventPath, String verb, String pastTense, String effect) {
    Map<String, Object> body =
        new LinkedHashMap<>(
            RestFields.of("only", selectedReason(), "group", group, "messageIds", messageIds));
    String path = eventPath + "/" + verb;
    body.put("preview", true);
    JsonNode preview = api.send("POST", path, body);
    long count = preview.path("count").asLong();
    if (count == 0 && messageIds == null) {
      throw new CliException(
          ExitCode.FAILED,
          "no quarantined message of the event matches",
          "See the event's quarantined messages with './mq recovery held'.");
    }
    String messages =
        count + (count == 1 ? " quarantined message" : " quarantined messages") + causes(preview);
    confirmation.require(
        "This will %s %s. %s Continue?".formatted(verb, messages, effect),
        "nothing was %s; the decision would apply to %s".formatted(pastTense, messages));
    body.remove("preview");
    body.put("expected", count);
    body.put("reason", reason);
    return api.print(api.send("POST", path, body), pastTense + " " + messages);
  }

  private @Nullable String selectedReason() {
    String name =
        only == null ? null : only.strip().toUpperCase(Locale.ROOT).replaceAll("[- ]", "_");
    if (name != null && !REASONS.contains(name)) {
      throw new CliException(
          ExitCode.USAGE, "--only cannot be " + only, "Use no-transaction or sender-unknown.");
    }
    return name;
  }

  private static String causes(JsonNode preview) {
    StringJoiner causes = new StringJoiner(", ", " (", ")").setEmptyValue("");
    preview
        .path("byReason")
        .forEachEntry((cause, count) ->
            causes.add(cause.toLowerCase(Locale.ROOT).replace('_', ' ') + ": " + count));
    return causes.toString();
  }
}
