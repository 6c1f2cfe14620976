package io.escrowmq.commandline.messages;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.input.InputOptions;
import io.escrowmq.commandline.input.MetadataOptions;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.RestFields;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code mq message send}: sends one message, or the records of a file or of standard input. */
@Command(
    name = "send",
    description = {
      "Sends one message, or the records of a file or of standard input.",
      "A file is checked completely before its first message is sent. After a failure, the command"
          + " says which messages are stored, and how to resume without duplicates."
    },
    footer = {
      "%nFormats:",
      "  lines  each line is a body; blank lines are skipped",
      "  jsonl  {\"body\":...,\"keys\":[...],\"tag\":...,\"orderingKey\":...,\"properties\":{}},",
      "         as tail and consume write it; objects without \"body\" are bodies",
      "  csv    a header, such as body,keys,tag,orderingKey,property.NAME"
    })
public final class SendCommand implements Callable<Integer> {

  @Mixin AdminApiClient api = new AdminApiClient();
  @Mixin MetadataOptions metadata = new MetadataOptions();
  @Mixin InputOptions input = new InputOptions();
  @Mixin RequestRetrier retrier = new RequestRetrier();

  @Parameters(index = "0", paramLabel = "TOPIC")
  String topic = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "BODY",
      description =
          "The body of one message. If neither BODY nor --file is given, standard input is read")
  @Nullable String body;

  @Option(
      names = "--preview",
      description = "Print the messages as JSON lines instead of sending them; needs no server")
  boolean dryRun;

  @Option(
      names = "--resume",
      paramLabel = "TOKEN",
      description = "Continue a run that stopped, with the token that it printed")
  @Nullable String resume;

  @Option(
      names = "--idempotency-key",
      paramLabel = "KEY",
      description = "A name for this input: running the command again stores no message twice")
  @Nullable String idempotencyKey;

  @Override
  public Integer call() {
    if (body == null) {
      try (AdminApiClient.Connection _ = api.keepConnection()) {
        return new BulkInputSender(this).run();
      }
    }
    if (input.isGiven() || dryRun || resume != null || idempotencyKey != null) {
      throw CliException.usage(
          "BODY cannot be combined with the options for files and standard input",
          "Omit BODY. Name a file with --file FILE.");
    }
    return sendOne(body);
  }

  private int sendOne(String text) {
    Map<String, Object> request =
        RestFields.of(
            "topic",
            topic,
            "body",
            text,
            "keys",
            metadata.keys,
            "tag",
            metadata.tag,
            "properties",
            metadata.allProperties(),
            "priority",
            metadata.priority,
            "deliverAt",
            metadata.deliverAt);
    JsonNode answer = api.send("POST", "/api/v1/messages", request);
    String where =
        answer.path("offset").isMissingNode()
            ? "scheduled for later delivery"
            : "offset " + answer.path("offset").asLong();
    return api.print(
        answer,
        "sent to %s, queue %s, %s, id %s"
            .formatted(
                answer.has("broker") ? topic + " on " + answer.path("broker").asString() : topic,
                answer.path("queue").asInt(),
                where,
                answer.path("uniqueId").asString()));
  }
}
