package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.request.Fields;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.Message;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/**
 * Handles pull requests, with or without long polling. Messages are sent in their stored format.
 */
final class PullRequests {
  /**
   * The cap on the long-poll time. Official clients wait at most 30 s.
   */
  private static final long MAX_SUSPEND_MS = 60_000;

  /**
   * Bits of the {@code sysFlag} field of a pull request.
   */
  private static final int COMMITS_OFFSET = 1;

  private static final int MAY_WAIT = 2;
  private static final int HAS_SUBSCRIPTION = 4;
  private static final int FILTERS_BY_CLASS = 8;

  private final BrokerServices services;

  PullRequests(BrokerServices services) {
    this.services = services;
  }

  CompletionStage<Answer> pull(Fields ask, RemotingConnection from) {
    int flags = ask.number("sysFlag");
    int maxBytes = ask.numberOr("maxMsgBytes", -1);
    long waitMs = (flags & MAY_WAIT) == 0 ? 0 : ask.longOr("suspendTimeoutMillis", 0);
    PullRequest request =
        new PullRequest(
            from,
            from.clientId(),
            ask.text("consumerGroup"),
            Queues.of(ask.text("topic"), ask.number("queueId")),
            ask.longNumber("queueOffset"),
            ask.number("maxMsgNums"),
            maxBytes <= 0 ? Integer.MAX_VALUE : maxBytes,
            (flags & COMMITS_OFFSET) == 0
                ? OptionalLong.empty()
                : OptionalLong.of(ask.longOr("commitOffset", 0)),
            Math.clamp(waitMs, 0, MAX_SUSPEND_MS),
            subscription(ask, flags),
            ask.longOr("subVersion", 0));
    return from.beside(() -> services.consuming().pull(request))
        .thenCompose(waiting -> waiting)
        .thenApply(PullRequests::answer);
  }

  /**
   * Returns the subscription in the request. If there is none, the subscription from the heartbeat applies.
   */
  private static Optional<Subscription> subscription(Fields ask, int flags) {
    boolean byClass = (flags & FILTERS_BY_CLASS) != 0;
    if (!byClass && (flags & HAS_SUBSCRIPTION) == 0) {
      return Optional.empty();
    }
    return Optional.of(
        new Subscription(
            ask.text("topic"),
            byClass ? Subscription.CLASS_FILTER : ask.textOr("expressionType", Subscription.TAG),
            ask.textOr("subscription", byClass ? "" : Subscription.ALL),
            ask.longOr("subVersion", 0)));
  }

  private static Answer answer(PullAnswer found) {
    Map<String, String> fields = HashMap.newHashMap(4);
    fields.put("suggestWhichBrokerId", "0");
    fields.put("nextBeginOffset", Long.toString(found.nextOffset()));
    fields.put("minOffset", Long.toString(found.bounds().min()));
    fields.put("maxOffset", Long.toString(found.bounds().max()));
    List<ByteBuffer> body = found.messages().stream().map(Message::bytes).toList();
    return switch (found.status()) {
      case FOUND -> new Answer(ResponseCodes.SUCCESS, "FOUND", fields, body, found::close);
      case NOTHING_NEW -> nothing(found, ResponseCodes.PULL_NOT_FOUND, fields);
      case NONE_MATCHED -> nothing(found, ResponseCodes.PULL_RETRY_IMMEDIATELY, fields);
      case OFFSET_MOVED -> nothing(found, ResponseCodes.PULL_OFFSET_MOVED, fields);
    };
  }

  private static Answer nothing(PullAnswer found, int code, Map<String, String> fields) {
    return new Answer(code, found.status().name(), fields, List.of(), found::close);
  }
}
