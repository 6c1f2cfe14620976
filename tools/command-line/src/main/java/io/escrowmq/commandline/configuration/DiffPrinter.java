package io.escrowmq.commandline.configuration;

import io.escrowmq.commandline.text.JsonText;
import java.io.PrintWriter;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** Prints the differences between a configuration file and the server. */
public final class DiffPrinter {

  private static final int MAX_UNLISTED = 10;

  private DiffPrinter() {}

  static String title(JsonNode change) {
    return change.path("action").asString() + " " + change.path("object").asString();
  }

  /** Prints the members {@code changes}, {@code notes} and {@code unlisted} of a preview. */
  public static void print(JsonNode diff, PrintWriter out) {
    for (JsonNode change : diff.path("changes")) {
      out.println(
          title(change)
              + (change.has("brokers") ? " on " + JsonText.joined(change.path("brokers")) : ""));
      change.path("removed").forEach(line -> out.println("  - " + line.asString()));
      change.path("added").forEach(line -> out.println("  + " + line.asString()));
      if (change.path("messages").asLong(0) > 0) {
        out.println(
            "  ! deletes %s messages, %s of them unread"
                .formatted(change.path("messages"), change.path("unread")));
      } else if (change.path("needsConfirmation").asBoolean()) {
        out.println("  ! needs confirmation");
      }
    }
    if (diff.path("changes").isEmpty()) {
      out.println("No changes.");
    }
    diff.path("notes").forEach(note -> out.println("Note: " + note.asString()));
    List<String> unlisted = JsonText.list(diff.path("unlisted"));
    if (!unlisted.isEmpty()) {
      out.println(
          "Not in the file, and kept without --prune: "
              + String.join(", ", unlisted.stream().limit(MAX_UNLISTED).toList())
              + (unlisted.size() > MAX_UNLISTED
                  ? " and " + (unlisted.size() - MAX_UNLISTED) + " more"
                  : ""));
    }
    out.flush();
  }
}
