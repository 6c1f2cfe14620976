package io.escrowmq.commandline.topics;

import java.io.PrintWriter;
import tools.jackson.databind.JsonNode;

/** Formats the REST API's descriptions of a topic's retention. */
public final class RetentionText {

  private RetentionText() {}

  /** Returns the retention in a few words. */
  public static String summary(JsonNode retention) {
    return retention.path("maxAge").asString()
        + (retention.path("defaultAge").asBoolean() ? " (default)" : "")
        + (retention.has("maxSize") ? ", at most " + retention.path("maxSize").asString() : "")
        + (retention.has("backlogQuota")
            ? ", backlog quota " + retention.path("backlogQuota").asString()
            : "")
        + (retention.path("compact").asBoolean() ? ", compacted" : "");
  }

  /**
   * Prints a topic's retention, size and compaction from the REST API's description of the topic.
   */
  public static void describe(JsonNode details, PrintWriter out) {
    JsonNode retention = details.path("topic").path("retention");
    out.println("Retention: " + summary(retention));
    if (details.has("sizeBytes")) {
      out.println("Size: " + details.path("sizeBytes").asLong() + " bytes");
    }
    if (retention.path("compact").asBoolean(false)) {
      out.println(
          "Compaction: key %s, after %s; tombstones stay %s"
              .formatted(
                  retention.path("compactionKey").asString(),
                  retention.path("compactionLag").asString(),
                  retention.path("tombstoneRetention").asString()));
    }
    retention.path("ignored").forEach(it -> out.println("Ignored attribute: " + it.asString()));
  }

  /** Prints the preview of a change. */
  static void preview(JsonNode loss, PrintWriter out) {
    JsonNode retention = loss.path("retention");
    if (retention.isMissingNode()) {
      out.println("The retention stays the same; no message is deleted.");
    } else {
      deletions(retention, out);
    }
    loss.path("note").stringValueOpt().ifPresent(out::println);
  }

  private static void deletions(JsonNode retention, PrintWriter out) {
    out.println("New retention: " + summary(retention.path("after")));
    out.println(
        "Deletes %s%s messages, %s of them unread."
            .formatted(
                retention.path("estimated").asBoolean() ? "about " : "",
                retention.path("messages"),
                retention.path("unread")));
    retention
        .path("unreadByGroup")
        .forEachEntry((group, count) -> out.println("  not read by " + group + ": " + count));
    out.println("Oldest remaining message: " + retention.path("oldestRemaining").asString("none"));
    JsonNode sample = retention.path("compaction");
    if (!sample.isMissingNode()) {
      out.println(
          "Compaction deletes %s of %s examined messages, and keeps %s without a key.%s"
              .formatted(
                  sample.path("superseded"),
                  sample.path("examined"),
                  sample.path("withoutKey"),
                  sample.path("complete").asBoolean()
                      ? ""
                      : " It may delete many more: the other messages were not examined."));
    }
  }
}
