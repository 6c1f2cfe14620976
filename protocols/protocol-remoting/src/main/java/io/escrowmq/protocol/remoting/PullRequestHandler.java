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
import io.escrowmq.spi.storage.QueueBounds;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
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
            commitOffset(header, flags),
            Math.clamp(waitMs, 0, MAX_SUSPEND_MS),
            subscription(header, flags),
            header.longOr("subVersion", 0),
            ProgressReportHandler.readerOf(header));
    Callable<CompletionStage<RemotingResponse>> pull = () -> serve(header, from, request);
    CompletionStage<CompletionStage<RemotingResponse>> started =
        (flags & COMMITS_OFFSET) != 0
            ? from.commitOrder().run(request.consumerGroup(), request.queue(), pull)
            : from.runConcurrently(pull);
    return started.thenCompose(waiting -> waiting);
  }

  private static OptionalLong commitOffset(RequestFields header, int flags) {
    if ((flags & COMMITS_OFFSET) != 0) {
      return OptionalLong.of(header.longNumber("commitOffset"));
    }
    return header.flag("fromMember", false) ? OptionalLong.of(-1) : OptionalLong.empty();
  }

  private CompletionStage<RemotingResponse> serve(
      RequestFields header, RemotingConnection from, PullRequest request) {
    OptionalLong correction =
        from.positions().correction(services, header, from, request.queue(), request.offset());
    Map<String, String> fields = ConnectionPositions.responseFields(services, header);
    if (request.reader().reports()) {
      fields.put(ProgressReportHandler.KEY_ORDER, "true");
    }
    if (correction.isPresent()) {
      addOffsets(fields, correction.getAsLong(), services.offsets().bounds(request.queue()));
      return CompletableFuture.completedFuture(
          new RemotingResponse(
              ResponseCodes.PULL_OFFSET_MOVED, PullAnswer.Status.OFFSET_MOVED.name(), fields));
    }
    ConsumeServices consuming = services.consuming();
    return (header.flag("recordBatches", false)
            ? consuming.pullRecordBatches(request)
            : consuming.pull(request))
        .thenApply(found -> toResponse(found, fields));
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

  private static void addOffsets(Map<String, String> fields, long nextOffset, QueueBounds bounds) {
    fields.put("suggestWhichBrokerId", "0");
    fields.put("nextBeginOffset", Long.toString(nextOffset));
    fields.put("minOffset", Long.toString(bounds.min()));
    fields.put("maxOffset", Long.toString(bounds.max()));
  }

  private static RemotingResponse toResponse(PullAnswer found, Map<String, String> fields) {
    addOffsets(fields, found.nextOffset(), found.bounds());
    found.flags().forEach(flag -> fields.put(flag.name().toLowerCase(Locale.ROOT), "true"));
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
