package io.escrowmq.commandline.archive;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ProgressBar;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.commandline.text.TerminalText;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/**
 * {@code mq archive verify}: makes the server download and check the archived objects. Each request
 * checks one batch of objects.
 */
@Command(
    name = "verify",
    description =
        "Reads all objects back, and names the damaged, missing and unknown ones. Exit code 1 if an object is damaged or missing.")
final class ArchiveVerifyCommand implements Callable<Integer> {

  @Mixin private AdminApiClient api = new AdminApiClient();

  @Parameters(
      arity = "0..1",
      paramLabel = "TOPIC",
      description = "The topic to verify (default: all topics)")
  private @Nullable String topic;

  @Option(
      names = "--delete-unknown",
      description = "Also deletes objects left over from this store's failed uploads")
  private boolean deleteUnknown;

  private final List<String> damaged = new ArrayList<>();
  private final List<String> unknown = new ArrayList<>();
  private final List<String> deleted = new ArrayList<>();
  private final List<String> advice = new ArrayList<>();
  private long objects;

  @Override
  public Integer call() {
    List<JsonNode> topics =
        new ArchiveQueries(api)
            .topicsWithUnknown()
            .valueStream()
            .filter(it -> topic == null || topic.equals(it.path("topic").asString()))
            .toList();
    if (topic != null && topics.isEmpty()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "the archive has no topic " + topic,
          "List the topics with './mq archive status'.");
    }
    long total = topics.stream().mapToLong(it -> it.path("objects").asLong()).sum();
    ProgressBar progress =
        new ProgressBar(api.rawErr(), TimeSource.system(), TerminalText.isTerminal(), "objects");
    try {
      topics.forEach(it -> verify(it, progress, total));
    } finally {
      progress.endIfShown();
    }
    api.print(
        RestFields.of(
            "objects", objects, "damaged", damaged, "unknown", unknown, "deleted", deleted,
            "advice", advice),
        out -> {
          damaged.forEach(out::println);
          unknown.forEach(name -> out.println("unknown: " + name));
          deleted.forEach(name -> out.println("deleted: " + name));
          advice.forEach(out::println);
          out.printf(
              "objects: %s, damaged or missing: %s, unknown: %s%n",
              objects, damaged.size(), unknown.size());
        });
    return damaged.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
  }

  private void verify(JsonNode entry, ProgressBar progress, long total) {
    String path = ArchiveQueries.topicPath(entry.path("topic").asString());
    String broker = entry.path("broker").stringValueOpt().orElse(null);
    long from = 0;
    JsonNode page;
    do {
      page =
          api.send(
              "POST",
              path
                  + "/verify"
                  + AdminApiClient.queryString(RestFields.of("from", from, "broker", broker)),
              null);
      page.path("damaged").forEach(it -> damaged.add(it.asString()));
      objects += page.path("objects").asLong();
      progress.set(objects, Math.max(total, objects));
      progress.refresh();
      from = page.path("next").asLong(0);
    } while (page.hasNonNull("next"));
    if (deleteUnknown && !page.path("unknown").isEmpty()) {
      page =
          api.send(
              "DELETE",
              path
                  + "/unknown-objects"
                  + AdminApiClient.queryString(RestFields.of("broker", broker)),
              null);
    }
    page.path("unknown").forEach(it -> unknown.add(it.asString()));
    page.path("deleted").forEach(it -> deleted.add(it.asString()));
    page.path("advice").stringValueOpt().ifPresent(advice::add);
  }
}
