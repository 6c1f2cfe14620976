package io.escrowmq.protocol.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.ByteWriter;
import io.escrowmq.protocol.remoting.request.OutboxBatchDecoder;
import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxPosition;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Handles the requests of outbox relays ({@code docs/internals/formats/outbox.md}). Never blocks.
 */
final class OutboxRequestHandler {

  /** Keeps the refusals of a full batch within one frame, although a reason may quote a message. */
  private static final int MAX_REASON_CHARS = 1_000;

  private OutboxRequestHandler() {}

  static CompletionStage<RemotingResponse> handle(
      OutboxServices outboxes, RequestFields fields, ByteBuffer body, RemotingConnection from) {
    return switch (fields.code()) {
      case RequestCodes.OUTBOX_CLAIM ->
          outboxes.claim(lease(fields)).thenApply(OutboxRequestHandler::position);
      case RequestCodes.OUTBOX_APPEND ->
          outboxes
              .append(
                  withLayouts(
                      fields,
                      OutboxBatchDecoder.decode(
                          lease(fields),
                          fields.longNumber("sequence"),
                          body,
                          from.clientId(),
                          from.remoteAddress())))
              .thenApply(OutboxRequestHandler::result);
      case RequestCodes.OUTBOX_PROBE ->
          outboxes
              .probe(lease(fields), fields.longOr("undecidedMs", 0))
              .thenApply(use -> RemotingResponse.success(Map.of("result", use.name())));
      case RequestCodes.OUTBOX_RECONCILE ->
          outboxes
              .reconcile(lease(fields), OutboxBatchDecoder.decodeReconciliation(body))
              .thenApply(lost ->
                  lost.map(OutboxRequestHandler::comparison)
                      .orElseGet(() -> RemotingResponse.success(Map.of("result", "FENCED"))));
      case RequestCodes.OUTBOX_REPORT ->
          outboxes
              .report(lease(fields), report(fields, body))
              .thenApply(OutboxRequestHandler::reported);
      case RequestCodes.OUTBOX_WAKE ->
          outboxes.wake(fields.text("source"), "").thenApply(_ -> RemotingResponse.success());
      default ->
          outboxes
              .awaitWake(lease(fields), Duration.ofMillis(fields.longOr("waitMs", 0)))
              .thenApply(woken -> RemotingResponse.success(Map.of("woken", woken.toString())));
    };
  }

  /** Adds its topic's layout version to each message whose key has chosen a queue. */
  private static OutboxBatch withLayouts(RequestFields fields, OutboxBatch batch) {
    int common = fields.numberOr("layout", 0);
    List<SendRequest> messages =
        batch.messages().stream()
            .map(it ->
                it.queue() < 0
                    ? it
                    : it.toBuilder()
                        .layoutVersion(fields.numberOr("layout." + it.topic(), common))
                        .build())
            .toList();
    return new OutboxBatch(batch.lease(), batch.sequence(), batch.identity(), messages);
  }

  private static OutboxLease lease(RequestFields fields) {
    return new OutboxLease(
        fields.text("source"), fields.longNumber("epoch"), fields.text("holder"));
  }

  private static OutboxReport report(RequestFields fields, ByteBuffer body) {
    return new OutboxReport(
        fields.textOr("description", ""),
        fields.longNumber("waitingRows"),
        fields.longNumber("oldestAgeMs"),
        fields.longNumber("rejectedRows"),
        fields.textOr("error", ""),
        OutboxBatchDecoder.decodeRejectedRows(body),
        fields.longOr("executedResend", 0),
        fields.longOr("keepSentOff", 0) != 0);
  }

  private static RemotingResponse reported(OutboxReport.Response response) {
    String backupAgeMs = Long.toString(response.backupAgeMs());
    return response
        .resend()
        .map(it ->
            RemotingResponse.success(
                Map.of("backupAgeMs", backupAgeMs, "resend", Long.toString(it.id())),
                String.join("\n", it.messageIds()).getBytes(UTF_8)))
        .orElseGet(() -> RemotingResponse.success(Map.of("backupAgeMs", backupAgeMs)));
  }

  static RemotingResponse result(OutboxAppendResult result) {
    return switch (result) {
      case OutboxAppendResult.Stored stored ->
          RemotingResponse.success(
              Map.of("result", "STORED", "sequence", Long.toString(stored.sequence())));
      case OutboxAppendResult.Refused refused ->
          RemotingResponse.success(
              Map.of("result", "REFUSED"),
              new ByteWriter().list32(refused.refusals(), OutboxRequestHandler::write).toArray());
      case OutboxAppendResult.Fenced fenced -> position(fenced.position());
    };
  }

  private static void write(OutboxAppendResult.Refusal refusal, ByteWriter out) {
    String reason = refusal.reason();
    out.int32(refusal.index())
        .bool(refusal.permanent())
        .text16(reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARS)));
  }

  private static RemotingResponse position(OutboxPosition position) {
    return RemotingResponse.success(
        Map.of(
            "result",
            "POSITION",
            "epoch",
            Long.toString(position.epoch()),
            "holder",
            position.holder(),
            "sequence",
            Long.toString(position.sequence()),
            "lastBatchSequence",
            Long.toString(position.lastBatchSequence())),
        position.lastBatch().toArray());
  }

  private static RemotingResponse comparison(List<Boolean> lost) {
    String digits = lost.stream().map(it -> it ? "1" : "0").collect(Collectors.joining());
    return RemotingResponse.success(Map.of("result", "COMPARED", "lost", digits));
  }
}
