package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.PagedQueries;
import io.escrowmq.commandline.rest.UnmaskOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.RestFields;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(
    name = "delayed",
    description = "Inspects, delivers and cancels messages that wait for their delivery time.")
final class DelayedCommand extends ParentCommand {

  private static final String PATH = "/api/v1/delayed";
  private static final String ID = "The id as printed by 'list'";
  private static final int MAX_PAGE = 500;

  @Mixin UnmaskOption unmask = new UnmaskOption();

  @Command(name = "list", description = "Lists the delayed messages, soonest first.")
  int list(
      @Mixin AdminApiClient api,
      @Option(names = "--topic", paramLabel = "TOPIC", description = "Only this topic")
          @Nullable String topic,
      @Option(
              names = "--key",
              paramLabel = "KEY",
              description = "Only messages with this key or message id")
          @Nullable String key,
      @Option(
              names = "--limit",
              paramLabel = "N",
              defaultValue = "50",
              description = "Maximum number of messages (${DEFAULT-VALUE})")
          int limit) {
    JsonNode answer =
        PagedQueries.fetchAll(
            api, PATH, RestFields.of("topic", topic, "key", key), "messages", limit, MAX_PAGE);
    return PagedQueries.print(
        api,
        answer,
        new ConsoleTable("ID", "DUE", "TOPIC", "KEYS")
            .rows(
                answer.path("messages"),
                it ->
                    List.of(
                        it.path("id").asString("-"),
                        it.path("dueAt").asString(),
                        it.path("topic").asString(),
                        MessageCommand.words(it.path("keys")))));
  }

  @Command(name = "show", description = "Shows a delayed message with its properties and body.")
  int show(@Mixin AdminApiClient api, @Parameters(paramLabel = "ID", description = ID) String id) {
    JsonNode answer = api.get(path(id));
    return api.print(
        answer,
        out -> {
          out.println(described(answer));
          answer
              .path("properties")
              .forEachEntry((name, value) -> out.println("  " + name + "=" + value.asString()));
          out.println();
          MessageCommand.printBody(answer.path("preview"), out);
        });
  }

  @Command(
      name = "cancel",
      description = "Cancels a delayed message, so that it is never delivered.")
  int cancel(
      @Mixin AdminApiClient api,
      @Mixin DeadLetterCommand.ChangeOptions options,
      @Parameters(paramLabel = "ID", description = ID) String id) {
    return apply(api, options, "DELETE", path(id), "Cancel", "cancelled");
  }

  @Command(name = "deliver", description = "Delivers a delayed message now.")
  int deliver(
      @Mixin AdminApiClient api,
      @Mixin DeadLetterCommand.ChangeOptions options,
      @Parameters(paramLabel = "ID", description = ID) String id) {
    return apply(api, options, "POST", path(id) + "/deliver", "Deliver", "delivered");
  }

  private static int apply(
      AdminApiClient api,
      DeadLetterCommand.ChangeOptions options,
      String method,
      String path,
      String verb,
      String done) {
    JsonNode preview = api.send(method, path + "?preview=true", null);
    if (options.preview) {
      return api.print(
          preview, "would " + verb.toLowerCase(Locale.ROOT) + " " + described(preview));
    }
    options.confirmation.require(verb + " " + described(preview) + "?", "nothing was " + done);
    JsonNode answer =
        api.send(
            method,
            path + AdminApiClient.queryString(RestFields.of("reason", options.reason)),
            null);
    return api.print(answer, done + " " + described(answer));
  }

  private static String described(JsonNode answer) {
    JsonNode message = answer.path("message");
    return "message %s of topic %s, due at %s"
        .formatted(
            message.path("uniqueId").asString(),
            message.path("topic").asString(),
            message.path("dueAt").asString());
  }

  private static String path(String id) {
    return PATH + "/" + AdminApiClient.encode(id);
  }
}
