package io.escrowmq.commandline.archive;

import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.offline.BackupRepository;
import io.escrowmq.archive.offline.BucketAccessCheck;
import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.spi.storage.OwnCommand;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code mq archive}: some subcommands call the REST API, and the others use only the bucket. */
@Command(
    name = "archive",
    description = "Operates the archive, which keeps old messages in object storage.",
    subcommands = ArchiveVerifyCommand.class)
public final class ArchiveCommand extends ParentCommand {

  @Command(
      name = "check",
      description =
          "Tests that the bucket permits all operations that the archive needs. Needs no"
              + " server.")
  int check(@Mixin BucketOptions options) {
    ArchiveOptions archive = options.read();
    try (Bucket bucket = archive.bucket().get()) {
      new BucketAccessCheck(bucket, archive.lock(), TimeSource.system())
          .run(
              step -> out().println("ok  " + step),
              warning -> out().println("warning: " + warning));
    }
    out().println(archive.url() + " can hold the archive");
    return ExitCode.OK;
  }

  @Command(
      name = "status",
      description =
          "Shows the archived messages and the upload backlog of each topic. Exit code 1"
              + " if the archive has a problem.")
  int status(@Mixin AdminApiClient api) {
    JsonNode topics = new ArchiveQueries(api).topics();
    JsonNode archives = new ArchiveQueries(api).archives();
    api.print(
        RestFields.of("archives", archives, "topics", topics),
        out -> {
          for (JsonNode archive : archives) {
            out.printf(
                "%s: %s, archive id %s%n",
                archive.path("broker").asString(),
                archive.path("url").asString(),
                archive.path("archiveId").asString());
            archive
                .path("problems")
                .forEach(it ->
                    out.printf(
                        "  %s: %s. %s%n",
                        it.path("kind").asString(),
                        it.path("detail").asString(),
                        it.path("remedy").asString()));
          }
          new ConsoleTable(
                  "TOPIC", "MESSAGES", "OBJECTS", "SIZE", "OLDEST", "WAITING", "SINCE", "RETENTION")
              .rows(topics, ArchiveCommand::cellsOf)
              .print(out);
        });
    return archives.valueStream().allMatch(it -> it.path("problems").isEmpty())
        ? ExitCode.OK
        : ExitCode.FAILED;
  }

  private static List<?> cellsOf(JsonNode topic) {
    long hours = topic.path("retentionHours").asLong();
    String retention =
        (hours % 24 == 0 ? hours / 24 + "d" : hours + "h")
            + (topic.path("locked").asBoolean() ? ", locked" : "");
    return List.of(
        topic.path("topic").asString()
            + topic.path("broker").stringValueOpt().map(it -> " (" + it + ")").orElse(""),
        topic.path("messages").asLong(),
        topic.path("objects").asLong(),
        String.format(Locale.ROOT, "%.1f MiB", topic.path("bytes").asDouble() / (1 << 20)),
        topic.path("oldestAt").stringValueOpt().orElse("-"),
        topic.path("pendingMessages").asLong(),
        topic.path("pendingSince").stringValueOpt().orElse("-"),
        topic.path("archived").asBoolean() ? retention : "not archived");
  }

  @Command(
      name = "find",
      description = "Prints the archived messages with a key as JSON lines. Needs no server.")
  int find(
      @Mixin SearchOptions search,
      @Option(
              names = "--key",
              required = true,
              paramLabel = "KEY",
              description = "A key or unique id")
          String key)
      throws IOException {
    return search.print(Optional.of(key));
  }

  @Command(
      name = "export",
      description = "Prints a topic's archived messages as JSON lines. Needs no server.")
  int export(@Mixin SearchOptions search) throws IOException {
    return search.print(Optional.empty());
  }

  @Command(
      name = "backups",
      description = "Lists the backups in the bucket, oldest first. Needs no server.")
  int backups(@Mixin BucketOptions options) {
    ConsoleTable table = new ConsoleTable("TAKEN", "NAME", "ID");
    try (Bucket bucket = options.read().bucket().get()) {
      new BackupRepository(bucket)
          .list()
          .forEach(it -> table.row(it.takenAt(), it.name(), it.id()));
    }
    table.print(out());
    return ExitCode.OK;
  }

  @Command(
      name = "take",
      description =
          "Transfers ownership of the archive to this restored or copied store, which"
              + " can then upload and delete objects. The original store must never run again.")
  int take(
      @Mixin AdminApiClient api,
      @Mixin ReasonOption reason,
      @Mixin ConfirmationOption confirmation) {
    confirmation.require(
        "This store will delete objects that the original store still lists. Is the"
            + " original store permanently shut down?",
        "the archive was not taken over");
    api.send("POST", ArchiveQueries.PATH + "/take" + reason.query(), null);
    return api.done(
        OwnCommand.in(
            "this store owns the archive; './mq archive verify' shows archived messages that the store lacks"));
  }

  @Command(
      name = "drop",
      description =
          "Stops archiving topics. Consumers lose the messages that only the archive has, and the objects are deleted after seven days.")
  int drop(
      @Mixin AdminApiClient api,
      @Parameters(arity = "1..*", paramLabel = "TOPIC", description = "The topics")
          List<String> topics,
      @Mixin ReasonOption reason,
      @Mixin ConfirmationOption confirmation) {
    String names = String.join(", ", topics);
    Map<String, Long> archived =
        new ArchiveQueries(api)
            .topics()
            .valueStream()
            .filter(it -> topics.contains(it.path("topic").asString()))
            .collect(
                Collectors.groupingBy(
                    it -> it.path("topic").asString(),
                    Collectors.summingLong(it -> it.path("messages").asLong())));
    long messages = archived.values().stream().mapToLong(Long::longValue).sum();
    confirmation.require(
        "Drop the %s archived messages of %s?".formatted(messages, names), "nothing was dropped");

    for (String topic : topics) {
      JsonNode _ =
          confirmation.withLimit(
              archived.getOrDefault(topic, 0L),
              expected -> {
                Map<String, Object> query =
                    RestFields.of("expected", expected, "reason", reason.text);
                return api.send(
                    "DELETE",
                    ArchiveQueries.topicPath(topic) + AdminApiClient.queryString(query),
                    null);
              });
    }
    return api.done(
        "no longer archived: "
            + names
            + ". The archive had "
            + messages
            + " of their messages. Unless these topics set their own retention, they now use"
            + " escrowmq.storage.retention.max-age. Exclude them in escrowmq.archive.topics");
  }
}
