package io.escrowmq.commandline;

import io.escrowmq.spi.storage.TimeSource;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Lists that the server gives in pages. */
final class Pages {

  private static final JsonMapper JSON = new JsonMapper();

  /** Where to go on; absent at the end. */
  private static final String NEXT = "nextCursor";

  /** How many entries the server looked at. */
  private static final String SCANNED = "scanned";

  /** Then it is better to say how far the search is than to go on without a word. */
  private static final Duration LONGEST_SEARCH = Duration.ofSeconds(20);

  private Pages() {}

  /**
   * Reads pages until there are enough entries. A search that may go through any number of messages
   * ends after some seconds: its answers say in {@code backTo} how far it is.
   *
   * @param query without limit and cursor
   * @param list name of the member with the entries
   * @param limit most entries wanted
   * @param maxPage most entries that the server gives at once
   * @return the last answer with the entries of all
   */
  static ObjectNode all(
      Connection connection,
      String path,
      Map<String, Object> query,
      String list,
      int limit,
      int maxPage) {
    TimeSource time = TimeSource.system();
    long endNanos = time.nanos() + LONGEST_SEARCH.toNanos();
    Map<String, Object> question = new LinkedHashMap<>(query);
    ArrayNode found = JSON.createArrayNode();
    long scanned = 0;
    ObjectNode answer;
    boolean over;
    do {
      question.put("limit", Math.clamp(limit - found.size(), 1, maxPage));
      answer = (ObjectNode) connection.get(path, question);
      answer.path(list).forEach(found::add);
      scanned += answer.path(SCANNED).asLong(0);
      question.put("cursor", answer.path(NEXT).asString(""));
      over = answer.has("backTo") && time.nanos() - endNanos >= 0;
    } while (found.size() < limit && answer.hasNonNull(NEXT) && !over);
    answer.set(list, found);
    return answer.has(SCANNED) ? answer.put(SCANNED, scanned) : answer;
  }

  /** Says how to see more, if there is more. */
  static void more(PrintWriter out, JsonNode answer) {
    if (answer.hasNonNull(NEXT)) {
      out.println("There are more: raise --limit.");
    }
  }
}
