package io.escrowmq.commandline.messages;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment.StandardStream;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.commandline.text.TerminalText;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code mq message tail}: prints a topic's messages as they arrive, without a consumer group. */
@Command(
    name = "tail",
    description = {
      "Follows a topic and prints its new messages, until Ctrl-C.",
      "Does not join a consumer group or commit offsets."
    })
public final class TailCommand implements Callable<Integer> {

  private static final int MAX_PAGE_SIZE = 500;

  /** The options that select the first message to print. */
  static final class StartOptions {

    @Option(names = "--from-beginning", description = "Start at the oldest message")
    boolean fromBeginning;

    @Option(
        names = "--from",
        paramLabel = "TIME",
        description =
            "Start at this store time, for example 12h (ago), 2026-11-23 or 2026-11-23T08:30:00Z")
    @Nullable String from;

    @Option(
        names = {"-n", "--last"},
        paramLabel = "N",
        description = "Start with the newest N messages, up to 500")
    @Nullable Integer last;

    @Option(names = "--queue", paramLabel = "N", description = "Only this queue")
    @Nullable Integer queue;

    @Option(
        names = "--offset",
        paramLabel = "N",
        description = "With --queue: start at this offset")
    @Nullable Long offset;

    /** Returns the fields that set the start position in the first request. */
    Map<String, Object> fields(boolean exitAtEnd) {
      long given =
          Stream.of(from, last, offset).filter(Objects::nonNull).count() + (fromBeginning ? 1 : 0);
      if (given > 1 || (given == 0 && exitAtEnd)) {
        throw CliException.usage(
            given > 1
                ? "more than one start position was given"
                : "--exit-at-end needs a start position",
            "Use one of --from-beginning, --from, --last and --offset.");
      }
      if (offset == null) {
        return given == 0 ? RestFields.of("last", 0) : RestFields.of("from", from, "last", last);
      }
      if (queue == null) {
        throw CliException.usage("--offset needs a queue", "Add --queue N.");
      }
      return RestFields.of("offsets", Map.of(queue, offset));
    }
  }

  @Mixin private AdminApiClient api = new AdminApiClient();
  @Mixin private StartOptions start = new StartOptions();
  @Mixin private SelectionOptions selection = new SelectionOptions();
  @Mixin private ReadOptions options = new ReadOptions();
  @Mixin private RequestRetrier retrier = new RequestRetrier();

  @Parameters(paramLabel = "TOPIC")
  private String topic = "";

  /** The next offset to read in each queue, as the last response returned them. */
  private @Nullable JsonNode offsets;

  private final KeyOrderCheck order = new KeyOrderCheck();
  private final Set<String> shownNotes = new HashSet<>();
  private boolean incomplete;

  @Override
  public Integer call() throws IOException {
    Map<String, Object> first = start.fields(options.exitAtEnd);
    try (MessageOutput output = options.open(api, topic)) {
      try {
        MaskingWarning masking = new MaskingWarning(api.err());
        new ReadLoop(api, options)
            .run(
                max -> {
                  JsonNode page = read(first, max);
                  masking.check(page.path("messages"));
                  List<JsonNode> messages = page.path("messages").valueStream().limit(max).toList();
                  messages.forEach(
                      it -> order.check(it, page.path("approximateOrder").asBoolean()));
                  output.write(messages);
                  return new ReadLoop.Batch(messages.size(), page.path("atEnd").asBoolean());
                },
                () ->
                    order
                        .unorderedKey()
                        .filter(_ -> options.exitAtEnd)
                        .ifPresent(this::warnOfOrder));
      } catch (IOException e) {
        // A write to a pipe fails when its reader, such as 'head', has exited. That is a normal end
        // of the command.
        if (!output.isStream()) {
          throw e;
        }
      }
    }
    return incomplete ? ExitCode.INCOMPLETE : ExitCode.OK;
  }

  private void warnOfOrder(String key) {
    // Only in a compacted topic does the order decide which message is a key's value.
    incomplete = incomplete || isCompacted();
    api.err()
        .println(
            ("mq: all messages were printed, but some with the same key (for example %s) were stored in one millisecond in different queues,"
                    + " and their order is unknown. Check these keys before you copy them into a compacted topic.")
                .formatted(TerminalText.singleLine(key)));
  }

  private boolean isCompacted() {
    String path = "/api/v1/topics/" + AdminApiClient.encode(topic);
    JsonNode details = retrier.call(() -> api.get(path), api.err()::println);
    return details.at("/topic/retention/compact").asBoolean(false);
  }

  private JsonNode read(Map<String, Object> first, long max) {
    Map<String, Object> request =
        RestFields.of(
            "queue",
            start.queue,
            "limit",
            selection.fields().isEmpty() ? Math.min(max, MAX_PAGE_SIZE) : MAX_PAGE_SIZE);
    request.putAll(selection.fields());
    request.putAll(offsets == null ? first : Map.of("offsets", offsets));
    String path = "/api/v1/topics/" + AdminApiClient.encode(topic) + "/tail";
    JsonNode page = retrier.call(() -> api.send("POST", path, request), api.err()::println);
    if (offsets == null && !options.exitAtEnd && api.environment().isTerminal(StandardStream.ERR)) {
      api.err().println("following " + topic + "; Ctrl-C stops");
    }
    offsets = page.path("offsets");
    page.path("jumps").forEach(jump -> warn(jump, jump.path("broker").asString("")));
    incomplete |= page.has("leftOut");
    JsonText.list(page.path("notes")).stream()
        .filter(shownNotes::add)
        .forEach(note -> api.err().println("mq: " + note));
    return page;
  }

  private void warn(JsonNode jump, String broker) {
    boolean deleted = jump.path("from").asLong() < jump.path("to").asLong();
    incomplete |= deleted;
    api.err()
        .println(
            "mq: queue %s%s has no offset %s, because %s; continuing at %s"
                .formatted(
                    jump.path("queue"),
                    broker.isEmpty() ? "" : " of " + broker,
                    jump.path("from"),
                    deleted
                        ? "its messages were deleted"
                        : "the offset is beyond the end of the queue",
                    jump.path("to")));
  }
}
