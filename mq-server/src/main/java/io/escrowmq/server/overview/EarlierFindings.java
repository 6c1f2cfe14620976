package io.escrowmq.server.overview;

import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.server.overview.Finding.Severity;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.node.ObjectNode;

/**
 * Completes the findings of servers up to release 1.1.0, for rolling updates. Those findings have
 * no id and no kind, and name their topic only in their text, which those releases have fixed.
 */
final class EarlierFindings {

  private static final Map<Code, Pattern> TOPICS =
      Map.of(
          Code.UNREAD_DELETED, Pattern.compile(" lost \\d+ messages? of (\\S+): deleted"),
          Code.UNREAD_EXPIRING, Pattern.compile(" messages? of (\\S+) that retention"),
          Code.GROUP_KEEPS_UNSUBSCRIBED, Pattern.compile(" keeps messages of (\\S+), to which"),
          Code.GROUP_SKIPPED_BACKLOG, Pattern.compile(" stored messages of (\\S+) when"),
          Code.GROUP_FILTERS_DIFFER, Pattern.compile(" messages of (\\S+) in the last"),
          Code.GROUP_TOPICS_DIFFER, Pattern.compile(" subscribe to (\\S+), so"));

  private static final Map<Code, Pattern> QUALIFIERS =
      Map.of(
          Code.JOB_DELIVERY_FAILING, Pattern.compile(" cannot deliver table (.+?): "),
          Code.CERTIFICATE, Pattern.compile(" expire[sd] on (\\S+Z)"));

  private EarlierFindings() {}

  /** Adds the members that this release would have reported, and applies its severities. */
  static void complete(ObjectNode finding, Code code, String broker) {
    String text = finding.path("text").asString("");
    String page = finding.path("page").asString("");
    String topic = extract(TOPICS, code, text);
    String qualifier = topic.isEmpty() ? extract(QUALIFIERS, code, text) : topic;
    finding
        .put(
            "id",
            FindingIds.of(code, broker, finding.path("subject").asString(""), qualifier, page))
        .put("kind", code.kind());
    if (!topic.isEmpty()) {
      finding.put("topic", topic);
    }
    boolean hasNoReader = code == Code.UNREAD_DELETED && topic.isEmpty();
    if (code.severity() == Severity.LOOK || hasNoReader) {
      finding.put("severity", Severity.LOOK.name());
    }
  }

  private static String extract(Map<Code, Pattern> patterns, Code code, String text) {
    Pattern pattern = patterns.get(code);
    if (pattern == null) {
      return "";
    }
    Matcher matcher = pattern.matcher(text);
    return matcher.find() ? matcher.group(1) : "";
  }
}
