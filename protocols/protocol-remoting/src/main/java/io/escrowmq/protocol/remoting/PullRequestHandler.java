package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.request.QueueIdConverter;
import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ConsumeServices;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.FileRange;
import io.escrowmq.spi.storage.Message;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;

/**
 * Handles pull requests, with or without long polling. Messages are sent in their stored format.
 */
final class PullRequestHandler {
  /** The cap on the long-poll time. Official clients wait at most 30 s. */
  private static final long MAX_SUSPEND_MS = 60_000;

  /** This constant and the next three are bits of the {@code sysFlag} field of a pull request. */
  private static final int COMMITS_OFFSET = 1;

  private static final int MAY_WAIT = 2;
  private static final int HAS_SUBSCRIPTION = 4;
  private static final int FILTERS_BY_CLASS = 8;

  private final BrokerServices services;

  PullRequestHandler(BrokerServices services) {
    this.services = services;
  }

  CompletionStage<RemotingResponse> pull(RequestFields header, RemotingConnection from) {
    int flags = header.number("sysFlag");
    int maxBytes = header.numberOr("maxMsgBytes", -1);
    long waitMs = (flags & MAY_WAIT) == 0 ? 0 : header.longOr("suspendTimeoutMillis", 0);
    PullRequest request =
        new PullRequest(
            from,
            from.clientId(),
            header.text("consumerGroup"),
            QueueIdConverter.of(header.text("topic"), header.number("queueId")),
            header.longNumber("queueOffset"),
            header.number("maxMsgNums"),
            maxBytes <= 0 ? Integer.MAX_VALUE : maxBytes,
            (flags & COMMITS_OFFSET) == 0
                ? OptionalLong.empty()
                : OptionalLong.of(header.longNumber("commitOffset")),
            Math.clamp(waitMs, 0, MAX_SUSPEND_MS),
            subscription(header, flags),
            header.longOr("subVersion", 0));
    boolean recordBatches = header.flag("recordBatches", false);
    ConsumeServices consuming = services.consuming();
    Callable<CompletionStage<PullAnswer>> pull =
        () -> recordBatches ? consuming.pullRecordBatches(request) : consuming.pull(request);
    CompletionStage<CompletionStage<PullAnswer>> started =
        request.commitOffset().isPresent()
            ? from.commitOrder().run(request.consumerGroup(), request.queue(), pull)
            : from.runConcurrently(pull);
    return started.thenCompose(waiting -> waiting).thenApply(PullRequestHandler::toResponse);
  }

  /**
   * Returns the subscription in the request. If there is none, the subscription from the heartbeat
   * applies.
   */
  private static Optional<Subscription> subscription(RequestFields header, int flags) {
    boolean byClass = (flags & FILTERS_BY_CLASS) != 0;
    if (!byClass && (flags & HAS_SUBSCRIPTION) == 0) {
      return Optional.empty();
    }
    return Optional.of(
        new Subscription(
            header.text("topic"),
            byClass ? Subscription.CLASS_FILTER : header.textOr("expressionType", Subscription.TAG),
            header.textOr("subscription", byClass ? "" : Subscription.ALL),
            header.longOr("subVersion", 0)));
  }

  private static RemotingResponse toResponse(PullAnswer found) {
    Map<String, String> fields = HashMap.newHashMap(4);
    fields.put("suggestWhichBrokerId", "0");
    fields.put("nextBeginOffset", Long.toString(found.nextOffset()));
    fields.put("minOffset", Long.toString(found.bounds().min()));
    fields.put("maxOffset", Long.toString(found.bounds().max()));
    List<ByteBuffer> body = found.messages().stream().map(Message::bytes).toList();
    return switch (found.status()) {
      case FOUND ->
          new RemotingResponse(
              ResponseCodes.SUCCESS, "FOUND", fields, body, fileRanges(found), found::close, false);
      case NOTHING_NEW -> emptyResponse(found, ResponseCodes.PULL_NOT_FOUND, fields);
      case NONE_MATCHED -> emptyResponse(found, ResponseCodes.PULL_RETRY_IMMEDIATELY, fields);
      case OFFSET_MOVED -> emptyResponse(found, ResponseCodes.PULL_OFFSET_MOVED, fields);
    };
  }

  private static Map<Integer, FileRange> fileRanges(PullAnswer found) {
    Map<Integer, FileRange> ranges = new HashMap<>();
    try {
      for (int i = 0; i < found.messages().size(); i++) {
        // Record batches are never filtered, so a batch has the same index in the response as in
        // found.source().
        if (found.messages().get(i).isRecordBatch()) {
          int index = i;
          found.source().fileRange(i).ifPresent(range -> ranges.put(index, range));
        }
      }
    } catch (RuntimeException e) {
      found.close();
      throw e;
    }
    return ranges;
  }

  private static RemotingResponse emptyResponse(
      PullAnswer found, int code, Map<String, String> fields) {
    return new RemotingResponse(code, found.status().name(), fields, List.of(), found::close);
  }
}
