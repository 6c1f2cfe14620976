package io.escrowmq.commandline.messages;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ProgressBar;
import io.escrowmq.commandline.text.RestFields;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.util.RawValue;

/**
 * Gathers messages into requests, and sends one request at a time, so that the messages stay in
 * order. The server deduplicates by the run's idempotency key and each message's sequence number,
 * so every request can be repeated. Not thread-safe.
 */
final class BatchSender {

  private static final int MAX_MESSAGES = 1_000;
  private static final int MAX_CHARACTERS = 1 << 20;

  private final AdminApiClient api;
  private final RequestRetrier retrier;
  private final String path;
  private final SendProgressTracker ledger;
  private final ProgressBar progress;
  private final List<PendingMessage> pending = new ArrayList<>();
  private int characters;

  BatchSender(
      AdminApiClient api,
      RequestRetrier retrier,
      String topic,
      SendProgressTracker ledger,
      ProgressBar progress) {
    this.api = api;
    this.retrier = retrier;
    this.path = "/api/v1/topics/" + AdminApiClient.encode(topic) + "/messages";
    this.ledger = ledger;
    this.progress = progress;
  }

  /** Checks the connection, the user's role and the topic, with a request that has no message. */
  void checkTopic() {
    JsonNode _ = retrier.call(() -> post(List.of()), this::notice);
  }

  void add(PendingMessage message) {
    if (pending.size() == MAX_MESSAGES || characters + message.json().length() > MAX_CHARACTERS) {
      flush();
    }
    pending.add(message);
    characters += message.json().length();
  }

  /**
   * Sends the gathered messages. The retry timeout restarts after each request that stores at least
   * one message.
   */
  void flush() {
    while (!pending.isEmpty()) {
      int _ = retrier.call(this::sendPending, this::notice);
      progress.set(ledger.stored(), ledger.total());
      progress.refresh();
    }
    characters = 0;
  }

  /**
   * Sends the pending messages in one request, and returns how many were stored. Throws the
   * server's error if the first message failed.
   */
  private int sendPending() {
    if (!ledger.beginRequest(pending.size())) {
      throw new CliException(ExitCode.FAILED, "interrupted", "");
    }
    JsonNode answer;
    try {
      answer = post(pending);
      int refused = answer.path("refused").asInt(0);
      if (refused > 0) {
        // The run continues up to the invalid message, wherever its batch has begun.
        answer = post(pending.subList(0, refused));
      }
    } catch (CliException e) {
      boolean refused = e.httpStatus() / 100 == 4;
      ledger.endRequest(refused ? 0 : pending.size());
      throw e;
    }
    int count = answer.path("stored").asInt();
    List<PendingMessage> stored = pending.subList(0, count);
    ledger.addStored(stored, answer.path("repeated").asInt());
    ledger.endRequest(answer.path("uncertain").asInt());
    stored.clear();
    if (count == 0) {
      JsonNode failure = answer.path("failure");
      throw CliException.ofResponse(
          failure.path("status").asInt(0),
          failure.path("code").asString(""),
          "the message in line %s failed: %s"
              .formatted(pending.getFirst().line(), failure.path("detail").asString("")),
          failure.path("hint").asString(""));
    }
    return count;
  }

  private JsonNode post(List<PendingMessage> messages) {
    return api.send(
        "POST",
        path,
        RestFields.of(
            "idempotencyKey", ledger.key(),
            "first", ledger.stored(),
            "messages", messages.stream().map(message -> new RawValue(message.json())).toList()));
  }

  private void notice(String line) {
    progress.endIfShown();
    api.err().println(line);
  }
}
