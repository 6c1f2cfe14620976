package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.GroupChangeClient;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.GroupReport;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.commandline.text.WaitingKeyReport;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "group", description = "Manages consumer groups.")
final class GroupCommand extends ParentCommand {

  private static final int KEYS_IN_DETAILS = 5;

  private static final String CLIENT_PRECEDENCE =
      "A limit or delay that a client sends takes precedence. RocketMQ's remoting push consumers send their own.";

  @Command(name = "list", description = "Lists all groups.")
  int list(@Mixin AdminApiClient api) {
    api.missingBrokers.tolerate();
    JsonNode answer = api.get("/api/v1/groups");
    return api.print(answer, out -> GroupReport.printList(answer, out));
  }

  @Command(name = "create", description = "Creates a group; exit code 4 if it exists.")
  int create(
      @Mixin AdminApiClient api,
      @Mixin Settings settings,
      @Parameters(paramLabel = "GROUP") String group) {
    Map<String, Object> body = RestFields.of("name", group);
    body.putAll(settings.fields());
    JsonNode answer = api.send("POST", "/api/v1/groups", body);
    return api.print(answer, "created " + group);
  }

  @Command(
      name = "show",
      description = "Shows a group's lag with its cause and age, and the state of each queue.")
  int describe(@Mixin AdminApiClient api, @Parameters(paramLabel = "GROUP") String group) {
    api.missingBrokers.tolerate();
    JsonNode answer = api.get(path(group));
    return api.print(
        answer,
        out ->
            GroupReport.printDetails(
                answer,
                answer.has("waitingKeys")
                    ? keys(api, group, KEYS_IN_DETAILS, null)
                    : answer.path("keys"),
                out));
  }

  @Command(
      name = "keys",
      description = "Lists the ordering keys whose messages wait, the blocked keys first.")
  int listKeys(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "GROUP") String group,
      @Option(
              names = "--limit",
              defaultValue = "50",
              paramLabel = "N",
              description = "The most keys to list, up to 500")
          int limit,
      @Option(names = "--cursor", paramLabel = "CURSOR", description = "Continue an earlier list")
          @Nullable String cursor) {
    api.missingBrokers.tolerate();
    JsonNode answer = keys(api, group, limit, cursor);
    return api.print(
        answer,
        out -> {
          WaitingKeyReport.print(group, answer, out);
          GroupReport.printMissingBrokers(answer, out);
        });
  }

  private static JsonNode keys(
      AdminApiClient api, String group, int limit, @Nullable String cursor) {
    Map<String, Object> query = RestFields.of("limit", limit, "cursor", cursor);
    return api.get(path(group) + "/waiting-keys" + AdminApiClient.queryString(query));
  }

  static final class Settings {
    @Option(
        names = "--keep-unfinished",
        arity = "0..1",
        fallbackValue = "true",
        paramLabel = "true|false",
        description =
            "Keep messages, retries and dead letters until the group has finished them (the default). false deletes the expired ones")
    @Nullable Boolean keepUnfinished;

    @Option(
        names = "--max-retries",
        paramLabel = "N",
        description = "The retries before a message becomes a dead letter")
    @Nullable Integer maxRetries;

    @Option(
        names = "--retry-delays",
        paramLabel = "TIME",
        split = ",",
        description =
            "The delay before each retry, such as 10s,1m,1h; the last one repeats. 'default' removes them")
    @Nullable List<String> retryDelays;

    @Option(
        names = "--ordered",
        arity = "1",
        paramLabel = "true|false",
        description =
            "Whether consumers receive each queue in order. RocketMQ's remoting clients need an orderly listener")
    @Nullable Boolean ordered;

    @Option(
        names = "--priority-factor",
        paramLabel = "PERCENT",
        description = "The share of pops that read a priority topic by priority")
    @Nullable Integer priorityFactor;

    @Option(
        names = "--max-rate",
        paramLabel = "N",
        description =
            "The most messages a second that the group receives from each broker; 0 for no limit")
    @Nullable Integer maxRate;

    @Option(
        names = "--start-from",
        paramLabel = "POSITION",
        description =
            "Where the group starts in a topic that it has not read: 'earliest', 'latest' (messages from now on), a time such as 2026-12-01T00:00:00Z, or 'default'")
    @Nullable String startFrom;

    Map<String, Object> fields() {
      return RestFields.of(
          "maxRetries",
          maxRetries,
          "retryDelays",
          List.of("default").equals(retryDelays) ? List.of() : retryDelays,
          "ordered",
          ordered,
          "priorityFactor",
          priorityFactor,
          "maxRate",
          maxRate,
          "startFrom",
          startFrom,
          "keepUnfinished",
          keepUnfinished);
    }
  }

  static final class Reason {
    @Option(names = "--reason", paramLabel = "TEXT", description = "The reason, for the audit log")
    @Nullable String text;
  }

  @Command(
      name = "update",
      description = {
        "Changes the given settings of a group, and keeps the others.",
        CLIENT_PRECEDENCE
      })
  int update(
      @Mixin AdminApiClient api,
      @Mixin Reason reason,
      @Mixin ConfirmationOption confirmation,
      @Parameters(paramLabel = "GROUP") String group,
      @ArgGroup(exclusive = false, multiplicity = "1") Settings settings) {
    Map<String, Object> body = RestFields.of("reason", reason.text);
    body.putAll(settings.fields());
    JsonNode answer = new GroupChangeClient(api, confirmation, path(group)).update(group, body);
    return api.print(
        answer,
        out -> {
          out.println("updated " + group + ": " + GroupReport.settings(answer));
          if (settings.maxRetries != null || settings.retryDelays != null) {
            out.println(CLIENT_PRECEDENCE);
          }
        });
  }

  @Command(
      name = "pause",
      description = "Stops deliveries to a group. Its consumers stay connected and wait.")
  int pause(
      @Mixin AdminApiClient api,
      @Mixin Reason reason,
      @Parameters(paramLabel = "GROUP") String group) {
    return setPaused(api, group, true, reason);
  }

  @Command(name = "resume", description = "Continues deliveries to a paused group.")
  int resume(
      @Mixin AdminApiClient api,
      @Mixin Reason reason,
      @Parameters(paramLabel = "GROUP") String group) {
    return setPaused(api, group, false, reason);
  }

  private static int setPaused(AdminApiClient api, String group, boolean paused, Reason reason) {
    JsonNode answer =
        api.send(
            "PUT", path(group) + "/paused", RestFields.of("paused", paused, "reason", reason.text));
    return api.print(answer, (paused ? "paused " : "resumed ") + group);
  }

  static final class ResetTarget {

    @Option(names = "--earliest", description = "Start at the oldest available message")
    boolean earliest;

    @Option(names = "--latest", description = "Start at the next new message")
    boolean latest;

    @Option(
        names = "--at",
        paramLabel = "TIME",
        description =
            "Start at the first message stored at or after this time, for example"
                + " 2026-12-01T00:00:00Z")
    @Nullable String at;

    @Option(
        names = "--offset",
        paramLabel = "N",
        description = "Start at this offset; needs --queue")
    @Nullable Long offset;

    @Option(
        names = "--delete-offsets",
        description =
            "Skip all messages, and delete the offsets of a topic that the group no longer reads")
    boolean deleteOffsets;

    String name() {
      if (deleteOffsets) {
        return "NONE";
      }
      if (offset != null) {
        return "OFFSET";
      }
      return earliest ? "EARLIEST" : latest ? "LATEST" : "TIME";
    }
  }

  /** The messages to which a reset applies. */
  static final class ResetScope {
    @Option(names = "--queue", paramLabel = "N", description = "Reset only this queue")
    @Nullable Integer queue;

    @Option(
        names = "--handled",
        description =
            "Include messages whose dead letters a dead-letter handler has consumed or has yet to finish")
    boolean handled;
  }

  @Command(
      name = "reset",
      description = {
        "Resets a group's offsets in a topic, so that messages are redelivered or skipped.",
        "First shows the number of affected messages and asks for confirmation."
      })
  int reset(
      @Mixin AdminApiClient api,
      @Mixin ChangeOptions changeOptions,
      @Parameters(index = "0", paramLabel = "GROUP") String group,
      @Parameters(index = "1", paramLabel = "TOPIC") String topic,
      @Mixin ResetScope scope,
      @ArgGroup(multiplicity = "1") ResetTarget resetTarget) {
    String to = resetTarget.name();
    Map<String, Object> body =
        RestFields.of(
            "topic", topic, "to", to, "at", resetTarget.at, "reason", changeOptions.reason);
    body.putAll(
        RestFields.of(
            "queue",
            scope.queue,
            "offset",
            resetTarget.offset,
            "handled",
            scope.handled ? true : null));
    String path = path(group) + "/offset-resets";
    String subject =
        "the offsets of group "
            + group
            + " in topic "
            + topic
            + (scope.queue == null ? "" : ", queue " + scope.queue);
    String verb = resetTarget.deleteOffsets ? "delete " : "reset ";
    body.put("preview", true);
    JsonNode preview = api.send("POST", path, body);
    if (changeOptions.preview) {
      return printReset(api, preview, "would " + verb + subject);
    }
    changeOptions.confirmation.require(
        verb + subject + " (" + resetEffect(preview) + ")?" + noteOf(preview),
        subject + " were not reset");
    body.put("preview", false);
    long skipped = preview.path("skipped").asLong();
    LongFunction<JsonNode> send =
        expected -> {
          body.put("expected", expected);
          return api.send("POST", path, body);
        };
    // With an offset, a higher number than that of the preview forbids a move back.
    JsonNode done =
        resetTarget.offset == null
            ? changeOptions.confirmation.withLimit(skipped, send)
            : send.apply(skipped);
    return printReset(api, done, (resetTarget.deleteOffsets ? "deleted " : verb) + subject);
  }

  @Command(
      name = "rebuild",
      description = {
        "Makes a group's application clear its data, and process all stored messages again.",
        "First shows which messages are no longer stored and asks for confirmation."
      })
  int rebuild(
      @Mixin AdminApiClient api,
      @Mixin ChangeOptions options,
      @Parameters(paramLabel = "GROUP") String group) {
    String path = path(group) + "/rebuilds";
    JsonNode preview = api.send("POST", path, RestFields.of("preview", true));
    String subject = "group " + group + " from " + GroupReport.rebuildSources(preview);
    if (options.preview) {
      return api.print(preview, "would rebuild " + subject);
    }
    options.confirmation.require("rebuild " + subject + "?", group + " was not rebuilt");
    Map<String, Object> body =
        RestFields.of("id", preview.path("id").asLong(), "reason", options.reason);
    JsonNode started =
        options.confirmation.withLimit(
            preview.path("missing").asLong(),
            expected -> {
              body.put("expected", expected);
              return api.send("POST", path, body);
            });
    return api.print(
        started, "rebuilding group " + group + " from " + GroupReport.rebuildSources(started));
  }

  /** The position of a message in a topic that a group reads. */
  static final class MessagePosition {
    @Parameters(index = "0", paramLabel = "GROUP")
    String group = "";

    @Parameters(index = "1", paramLabel = "TOPIC")
    String topic = "";

    @Option(
        names = "--queue",
        required = true,
        paramLabel = "N",
        description = "The message's queue")
    int queue;

    @Option(
        names = "--offset",
        required = true,
        paramLabel = "N",
        description = "The message's offset")
    long offset;

    JsonNode post(AdminApiClient api, String route, boolean preview, @Nullable String reason) {
      Map<String, Object> body = RestFields.of("topic", topic, "queue", queue, "offset", offset);
      body.putAll(RestFields.of("preview", preview, "reason", reason));
      return api.send("POST", path(group) + route, body);
    }

    String text() {
      return "offset %s of queue %s in %s".formatted(offset, queue, topic);
    }
  }

  @Command(
      name = "skip",
      description = {
        "Moves the message that blocks a queue or a key to the group's dead letters, unless it is there, and lets the later messages continue.",
        "Exit code 4 if the message is not the first unfinished one of its queue or key."
      })
  int skip(@Mixin AdminApiClient api, @Mixin ChangeOptions options, @Mixin MessagePosition at) {
    String change = at.text() + " to the dead letters of " + at.group;
    if (!options.preview && options.confirmation.prompts()) {
      options.confirmation.require("move " + change + "?", "the message was not skipped");
    }
    JsonNode answer = at.post(api, "/skips", options.preview, options.reason);
    return api.print(
        answer,
        answer.path("blocking").asBoolean()
            ? (options.preview ? "would move " : "moved ") + change
            : at.text() + " does not block " + at.group);
  }

  @Command(
      name = "retry",
      description =
          "Redelivers a waiting key's first message now; exit code 4 unless it awaits a retry.")
  int retry(@Mixin AdminApiClient api, @Mixin Reason reason, @Mixin MessagePosition at) {
    return api.print(at.post(api, "/retries", false, reason.text), "retrying " + at.text());
  }

  private static String resetEffect(JsonNode reset) {
    return "%s messages to redeliver, %s unread messages to skip"
            .formatted(reset.path("again"), reset.path("skipped"))
        + (reset.has("handled")
            ? ", "
                + reset.path("handled")
                + " left out because a dead-letter handler has them (see --handled)"
            : "");
  }

  private static String noteOf(JsonNode reset) {
    return reset.has("note") ? System.lineSeparator() + reset.path("note").asString() : "";
  }

  private static int printReset(AdminApiClient api, JsonNode answer, String action) {
    return api.print(
        answer,
        out -> {
          out.println(action + ": " + resetEffect(answer) + noteOf(answer));
          new ConsoleTable("QUEUE", "OLD OFFSET", "NEW OFFSET")
              .rows(
                  answer.path("queues"),
                  it ->
                      List.of(
                          GroupReport.queue(it), it.path("from").asLong(), it.path("to").asLong()))
              .print(out);
        });
  }

  @Command(
      name = "delete",
      description = {
        "Deletes a group that has no active consumers, including its dead letters.",
        "First shows what would be lost and asks for confirmation."
      })
  int delete(
      @Mixin AdminApiClient api,
      @Mixin ChangeOptions changeOptions,
      @Parameters(paramLabel = "GROUP") String group) {
    var changes = new GroupChangeClient(api, changeOptions.confirmation, path(group));
    JsonNode loss = changes.previewDeletion();
    String what =
        "%s with %s dead letters and %s pending retries"
            .formatted(group, loss.path("deadLetters"), loss.path("waitingForRetry"));
    if (loss.path("unread").asLong(0) > 0) {
      what +=
          " (%s unread messages stay only for their topics' retention)"
              .formatted(loss.path("unread"));
    }
    if (changeOptions.preview) {
      return api.print(loss, "would delete " + what);
    }
    changeOptions.confirmation.require("delete " + what + "?", group + " was not deleted");
    changes.delete(loss, changeOptions.reason);
    return api.done("deleted " + what);
  }

  private static String path(String group) {
    return "/api/v1/groups/" + AdminApiClient.encode(group);
  }
}
