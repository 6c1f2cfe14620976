package io.escrowmq.commandline.messages;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment.StandardStream;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ProgressBar;
import io.escrowmq.spi.storage.TimeSource;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads the pages of one search for messages, with a progress bar. Ctrl-C prints the messages that
 * were found so far.
 */
public final class MessageSearch {
  private static final int MAX_PAGE_SIZE = 500;

  private final AdminApiClient api;
  private final ToIntFunction<JsonNode> printer;
  private final ProgressBar progress;
  private final ArrayNode found = JsonMapper.shared().createArrayNode();
  private final Set<String> notes = new LinkedHashSet<>();
  private ObjectNode last = JsonMapper.shared().createObjectNode();
  private long scanned;
  private boolean printed;

  /**
   * Creates a search. The printer receives the last response with the messages of all pages, and
   * returns the exit code.
   */
  public MessageSearch(AdminApiClient api, ToIntFunction<JsonNode> printer) {
    this.api = api;
    this.printer = printer;
    this.progress =
        new ProgressBar(
            api.rawErr(),
            TimeSource.system(),
            api.environment().isTerminal(StandardStream.ERR),
            "messages scanned");
  }

  /**
   * Searches until {@code limit} messages are found or all are scanned, and returns the exit code.
   */
  public int run(Map<String, Object> query, int limit) {
    Map<String, Object> request = new LinkedHashMap<>(query);
    try (ShutdownHook _ = new ShutdownHook(this::printOnce);
        AdminApiClient.Connection _ = api.keepConnection()) {
      do {
        request.put("limit", Math.min(limit - found.size(), MAX_PAGE_SIZE));
        ObjectNode page = (ObjectNode) api.get("/api/v1/messages", request);
        add(page);
        request.put("cursor", page.path("nextCursor").asString(""));
      } while (found.size() < limit && last.hasNonNull("nextCursor"));
    } catch (CliException e) {
      if (!found.isEmpty()) {
        int _ = printOnce();
      }
      throw e;
    }
    return printOnce();
  }

  private synchronized void add(ObjectNode page) {
    last = page;
    page.path("messages").forEach(found::add);
    page.path("note").stringValueOpt().ifPresent(notes::add);
    if (page.has("scanned") && !printed) {
      scanned += page.path("scanned").asLong();
      page.put("scanned", scanned);
      progress.set(
          scanned,
          page.has("remaining") ? scanned + page.path("remaining").asLong() : ProgressBar.UNKNOWN);
      progress.refresh();
    }
  }

  private synchronized int printOnce() {
    if (printed) {
      return ExitCode.FAILED;
    }
    printed = true;
    progress.endIfShown();
    notes.forEach(note -> api.err().println("mq: " + note));
    int exitCode = printer.applyAsInt(last.set("messages", found));
    api.out().flush();
    return last.path("complete").asBoolean() || last.hasNonNull("nextCursor")
        ? exitCode
        : ExitCode.INCOMPLETE;
  }
}
