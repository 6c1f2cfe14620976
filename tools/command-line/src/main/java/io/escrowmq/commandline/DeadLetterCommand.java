package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.messages.MaskingWarning;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.OutputOption;
import io.escrowmq.commandline.rest.PagedQueries;
import io.escrowmq.commandline.rest.UnmaskOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.RestFields;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

@Command(
    name = "dead-letter",
    description =
        "Inspects, resends, moves, exports and purges the dead letters of consumer groups.")
final class DeadLetterCommand extends ParentCommand {

  private static final String PATH = "/api/v1/dead-letters";
  private static final String AGAIN = "Include dead letters that were already resent";
  private static final String HANDLED =
      "Include dead letters that a dead-letter handler has consumed or has yet to finish";
  private static final int MAX_PAGE = 500;
  private static final int MAX_SUMMARY_PAGES = 30;
  private static final Pattern POSITION_PATTERN = Pattern.compile("(\\d{1,9})-(\\d{1,18})");

  @Mixin UnmaskOption unmask = new UnmaskOption();

  static final class FilterOptions {

    @Option(
        names = "--topic",
        paramLabel = "TOPIC",
        description = "Only messages first sent to this topic")
    @Nullable String topic;

    @Option(
        names = "--search",
        paramLabel = "TEXT",
        description = "Part of the unique id, keys, tag or body")
    @Nullable String search;

    @Option(
        names = "--error",
        paramLabel = "TEXT",
        description = "Part of the class or message of the consumer's exception")
    @Nullable String error;

    @Option(
        names = "--from",
        paramLabel = "TIME",
        description = "Dead-lettered at or after this time, for example 2026-11-23T08:30:00Z")
    @Nullable String from;

    @Option(names = "--to", paramLabel = "TIME", description = "Dead-lettered up to this time")
    @Nullable String to;

    Map<String, Object> query() {
      return RestFields.of(
          "topic", topic, "search", search, "error", error, "from", from, "to", to);
    }
  }

  @Command(name = "list", description = "Lists the groups that have dead letters.")
  int list(@Mixin AdminApiClient api) {
    JsonNode answer =
        PagedQueries.fetchAll(api, PATH, Map.of(), "groups", Integer.MAX_VALUE, MAX_PAGE);
    return api.print(
        answer,
        new ConsoleTable("GROUP", "MESSAGES", "NEWEST", "OPEN")
            .rows(answer.path("groups"), "group", "messages", "newestAt", "open"));
  }

  @Command(
      name = "show",
      description = "Shows the dead letters of a group, newest first, with their reasons.")
  int show(
      @Mixin AdminApiClient api,
      @Mixin FilterOptions filterOptions,
      @Parameters(paramLabel = "GROUP") String group,
      @Option(
              names = "--limit",
              paramLabel = "N",
              defaultValue = "20",
              description = "Maximum number of dead letters (${DEFAULT-VALUE})")
          int limit) {
    JsonNode answer =
        PagedQueries.fetchAll(
            api, path(group), filterOptions.query(), "deadLetters", limit, MAX_PAGE);
    return api.print(
        answer,
        out -> {
          printCauses(count(api, group, filterOptions, MAX_SUMMARY_PAGES), out);
          table(answer.path("deadLetters")).print(out);
          PagedQueries.printMoreHint(out, answer);
        });
  }

  @Command(
      name = "exceptions",
      description = "Counts the dead letters of a group by exception, most frequent first.")
  int exceptions(
      @Mixin AdminApiClient api,
      @Mixin FilterOptions filterOptions,
      @Parameters(paramLabel = "GROUP") String group) {
    JsonNode answer = count(api, group, filterOptions, Integer.MAX_VALUE);
    return api.print(
        answer,
        out -> {
          new ConsoleTable("MESSAGES", "EXCEPTION", "NEWEST", "TEXT")
              .rows(answer.path("exceptions"), "messages", "exceptionClass", "newestAt", "pattern")
              .print(out);
          printScanLimit(answer, out);
        });
  }

  /** Returns the last page of the counts, with the sums of all pages. */
  private static JsonNode count(
      AdminApiClient api, String group, FilterOptions filter, int maxPages) {
    Map<String, Object> query = new LinkedHashMap<>(filter.query());
    List<JsonNode> pages = new ArrayList<>();
    do {
      pages.add(api.get(path(group) + "/reasons", query));
      query.put("cursor", pages.getLast().path("nextCursor").asString(""));
    } while (pages.size() < maxPages && pages.getLast().hasNonNull("nextCursor"));
    List<ObjectNode> reasons = sum(pages, "reasons", "topic", "reason");
    List<ObjectNode> exceptions = sum(pages, "exceptions", "exceptionClass", "pattern");
    ObjectNode all = (ObjectNode) pages.getLast();
    all.put("scanned", pages.stream().mapToLong(it -> it.path("scanned").asLong()).sum());
    all.putArray("reasons").addAll(reasons);
    all.putArray("exceptions").addAll(exceptions);
    return all;
  }

  /** Adds up the entries that agree in two members. The pages are ordered newest first. */
  private static List<ObjectNode> sum(List<JsonNode> pages, String list, String one, String other) {
    Map<List<JsonNode>, ObjectNode> sums = new LinkedHashMap<>();
    for (JsonNode it : pages.stream().flatMap(page -> page.path(list).valueStream()).toList()) {
      sums.merge(
          List.of(it.path(one), it.path(other)),
          (ObjectNode) it,
          (newer, older) -> {
            older.optional("oldestAt").ifPresent(at -> newer.set("oldestAt", at));
            return newer.put(
                "messages", newer.path("messages").asLong() + older.path("messages").asLong());
          });
    }
    return sums.values().stream()
        .sorted(Comparator.comparingLong(it -> -it.path("messages").asLong()))
        .toList();
  }

  private static ConsoleTable table(JsonNode letters) {
    Stream<String> header =
        Stream.of(
            "BROKER",
            "LETTER",
            "DEAD-LETTERED",
            "TOPIC",
            "ATTEMPTS",
            "REASON",
            "KEYS",
            "RESENT",
            "BODY",
            "EXCEPTION",
            "HANDLER");
    int first = letters.path(0).has("broker") ? 0 : 1;
    return new ConsoleTable(header.skip(first).toArray(String[]::new))
        .rows(letters, it -> cells(it).stream().skip(first).toList());
  }

  private static List<?> cells(JsonNode letter) {
    return List.of(
        letter.path("broker").asString(""),
        letter.path("queue").asInt() + "-" + letter.path("offset").asLong(),
        letter.path("diedAt").asString(),
        letter.path("topic").asString(),
        letter.path("attempts").asInt(),
        ConsoleTable.enumLabel(letter.path("reason")),
        MessageCommand.words(letter.path("keys")),
        letter.path("resentAt").asString("-"),
        MessageCommand.abbreviate(letter.path("preview")),
        exception(letter),
        letter.path("handling").asString("-").toLowerCase(Locale.ROOT));
  }

  private static String exception(JsonNode letter) {
    String type = letter.path("exceptionClass").asString("-");
    String message = letter.path("exceptionMessage").asString("");
    if (!letter.has("exceptionClass") && !message.isEmpty()) {
      return message;
    }
    return type.substring(type.lastIndexOf('.') + 1) + (message.isEmpty() ? "" : ": " + message);
  }

  private static void printCauses(JsonNode answer, PrintWriter out) {
    for (JsonNode it : answer.path("reasons")) {
      String reason = it.has("reason") ? ": " + ConsoleTable.enumLabel(it.path("reason")) : "";
      out.println(it.path("messages") + " of topic " + it.path("topic").asString() + reason);
    }
    printScanLimit(answer, out);
  }

  private static void printScanLimit(JsonNode answer, PrintWriter out) {
    if (!answer.path("complete").asBoolean() && answer.path("scanned").asLong() > 0) {
      out.println("(the newest " + answer.path("scanned").asLong() + ")");
    }
  }

  /** The dead letters to which a command applies. */
  static final class Selection {
    @Parameters(index = "0", paramLabel = "GROUP")
    String group = "";

    @Parameters(
        index = "1..*",
        paramLabel = "LETTER",
        arity = "0..*",
        description = "Queue and offset as printed by 'show', for example 0-17")
    List<String> letters = new ArrayList<>();

    @Option(names = "--all", description = "All dead letters that match the other options")
    boolean all;

    @Mixin FilterOptions filter = new FilterOptions();

    /** Checks the selection, and returns its member of a request's body. */
    Map<String, Object> member() {
      if (letters.isEmpty() != all || (!all && !filter.query().isEmpty())) {
        throw CliException.usage(
            "specify either dead letters or --all",
            "Pass one or more dead letters, like 0-17, or --all with optional filters.");
      }
      return all
          ? Map.of("all", filter.query())
          : Map.of("messages", letters.stream().map(DeadLetterCommand::parsePosition).toList());
    }
  }

  static final class ChangeOptions {
    @Option(names = "--reason", paramLabel = "TEXT", description = "The reason, for the audit log")
    @Nullable String reason;

    @Option(names = "--preview", description = "Only show what would be done")
    boolean preview;

    @Mixin ConfirmationOption confirmation = new ConfirmationOption();
  }

  /** A change's route, and its verb for prompts and results. */
  private enum Change {
    RESEND("/resends", "send", "sent"),
    MOVE("/moves", "move", "moved"),
    PURGE("/purges", "purge", "purged");

    private final String route;
    private final String verb;
    private final String pastTense;

    Change(String route, String verb, String pastTense) {
      this.route = route;
      this.verb = verb;
      this.pastTense = pastTense;
    }
  }

  @Command(
      name = "resend",
      description = {
        "Resends dead letters and resets their retry count.",
        "Only the group that failed receives them."
      })
  int resend(
      @Mixin AdminApiClient api,
      @Mixin Selection selection,
      @Mixin ChangeOptions options,
      @Option(names = "--again", description = AGAIN) boolean again,
      @Option(
              names = "--superseded",
              description =
                  "Include messages of compacted topics whose key has a newer value or was deleted")
          boolean superseded,
      @Option(names = "--handled", description = HANDLED) boolean handled) {
    return change(
        api,
        Change.RESEND,
        selection,
        options,
        RestFields.of(
            "again",
            again,
            "superseded",
            superseded ? true : null,
            "handled",
            handled ? true : null));
  }

  @Command(
      name = "move",
      description = {"Moves dead letters to a topic.", "Every group of that topic receives them."})
  int move(
      @Mixin AdminApiClient api,
      @Mixin Selection selection,
      @Mixin ChangeOptions options,
      @Option(
              names = "--target-topic",
              required = true,
              paramLabel = "TOPIC",
              description = "An existing topic that is not compacted")
          String topic,
      @Option(names = "--again", description = AGAIN) boolean again,
      @Option(names = "--handled", description = HANDLED) boolean handled) {
    return change(
        api,
        Change.MOVE,
        selection,
        options,
        RestFields.of("again", again, "targetTopic", topic, "handled", handled ? true : null));
  }

  @Command(name = "purge", description = "Deletes dead letters.")
  int purge(@Mixin AdminApiClient api, @Mixin Selection selection, @Mixin ChangeOptions options) {
    return change(api, Change.PURGE, selection, options, Map.of());
  }

  @Command(
      name = "export",
      description = "Writes dead letters with their whole bodies as JSON lines, oldest first.")
  int export(@Mixin AdminApiClient api, @Mixin Selection selection, @Mixin OutputOption output)
      throws IOException {
    Map<String, Object> _ = selection.member();
    List<Map<String, Object>> queries =
        selection.all
            ? List.of(selection.filter.query())
            : selection.letters.stream().map(it -> RestFields.of("letter", it)).toList();
    MaskingWarning masking = new MaskingWarning(api.err());
    output.writeLines(
        api,
        queries.stream()
            .flatMap(query -> pages(api, path(selection.group) + "/export", query))
            .flatMap(page -> masking.check(page.path("messages")).valueStream())
            .map(JsonNode::toString));
    return 0;
  }

  private static Stream<JsonNode> pages(
      AdminApiClient api, String path, Map<String, Object> query) {
    return Stream.iterate(
        api.get(path, query),
        page -> !page.isMissingNode(),
        page -> {
          Map<String, Object> next = new LinkedHashMap<>(query);
          next.put("cursor", page.path("nextCursor").asString(""));
          return page.has("nextCursor") ? api.get(path, next) : MissingNode.getInstance();
        });
  }

  private static int change(
      AdminApiClient api,
      Change change,
      Selection selection,
      ChangeOptions options,
      Map<String, Object> members) {
    String path = path(selection.group) + change.route;
    Map<String, Object> body = RestFields.of("reason", options.reason, "preview", true);
    body.putAll(members);
    body.putAll(selection.member());
    JsonNode preview = api.send("POST", path, body);

    String groups = JsonText.joined(preview.path("groups"));
    String target =
        switch (change) {
              case RESEND -> " again to group " + selection.group;
              case MOVE -> " to topic " + members.get("targetTopic");
              case PURGE -> " of group " + selection.group;
            }
            + (groups.isEmpty() ? "" : " (read by " + groups + ")");
    String planned = change.verb + " " + described(preview, target);
    if (options.preview) {
      return api.print(preview, "would " + planned);
    }
    if (selection.all || change != Change.RESEND) {
      options.confirmation.require(
          "This will " + planned + ". Continue?", "nothing was " + change.pastTense);
    }
    body.remove("preview");
    preview.path("previewCursor").stringValueOpt().ifPresent(it -> body.put("cursor", it));
    body.put("expected", preview.path("count").asLong());
    JsonNode answer = sendAll(api, path, body);
    return api.print(answer, change.pastTense + " " + described(answer, target));
  }

  /** Makes the change in as many requests as necessary, and adds up their counts. */
  private static JsonNode sendAll(AdminApiClient api, String path, Map<String, Object> body) {
    Map<String, Long> sums = new LinkedHashMap<>();
    ObjectNode answer;
    do {
      answer = (ObjectNode) api.send("POST", path, body);
      for (String name : List.of("count", "resentBefore", "superseded", "handled")) {
        sums.merge(name, answer.path(name).asLong(0), Long::sum);
      }
      answer.path("nextCursor").stringValueOpt().ifPresent(next -> body.put("cursor", next));
    } while (!answer.path("complete").asBoolean(true));
    sums.forEach(answer::put);
    return answer;
  }

  private static String described(JsonNode result, String target) {
    long count = result.path("count").asLong();
    long resent = result.path("resentBefore").asLong(0);
    long handled = result.path("handled").asLong(0);
    long superseded = result.path("superseded").asLong(0);
    return (count == 1 ? "1 dead letter" : count + " dead letters")
        + target
        + (resent == 0 ? "" : "; skipping " + resent + " already resent (see --again)")
        + (handled == 0
            ? ""
            : "; skipping "
                + handled
                + " that a dead-letter handler has consumed or has yet to finish (see --handled)")
        + (superseded == 0
            ? ""
            : "; skipping "
                + superseded
                + " whose key has a newer value or was deleted (see --superseded)");
  }

  private static Map<String, Object> parsePosition(String letter) {
    Matcher matcher = POSITION_PATTERN.matcher(letter);
    if (!matcher.matches()) {
      throw CliException.usage(
          letter + " does not identify a dead letter", "Use the form QUEUE-OFFSET, like 0-17.");
    }
    return Map.of(
        "queue", Integer.valueOf(matcher.group(1)), "offset", Long.valueOf(matcher.group(2)));
  }

  private static String path(String group) {
    return PATH + "/" + AdminApiClient.encode(group);
  }
}
