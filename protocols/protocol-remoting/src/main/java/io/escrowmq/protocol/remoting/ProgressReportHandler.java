package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.request.QueueIdConverter;
import io.escrowmq.protocol.remoting.request.ReportEntryDecoder;
import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.request.WireEnum;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ProgressReport;
import io.escrowmq.spi.protocol.ProgressReport.Entry;
import io.escrowmq.spi.protocol.ProgressReport.Result;
import io.escrowmq.spi.protocol.ProgressReport.Status;
import io.escrowmq.spi.protocol.ProgressReport.Step;
import io.escrowmq.spi.protocol.readers.KeyOrder;
import io.escrowmq.spi.protocol.readers.ReaderOptions;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/** Handles the fields and reports of {@code docs/internals/formats/key-order.md}. */
final class ProgressReportHandler {

  /** In a request, the order; in a response, whether the broker supports it. */
  static final String KEY_ORDER = "keyOrder";

  private ProgressReportHandler() {}

  /** Returns the options of a pull, a pop or a report. */
  static ReaderOptions readerOf(RequestFields request) {
    if (request.textOrNull(KEY_ORDER) == null) {
      return ReaderOptions.NONE;
    }
    return new ReaderOptions(
        KeyOrder.valueOf(WireEnum.KEY_ORDER.read(request)),
        request.numberOr("maxPerKey", 1),
        request.textOr("reader", ""),
        request.longOr("leaseMs", 0),
        request.longOr("leasedResponses", 0));
  }

  static CompletionStage<RemotingResponse> handle(
      BrokerServices services, RequestFields request, ByteBuffer body, RemotingConnection from) {
    ProgressReport report =
        new ProgressReport(
            from,
            request.text("consumerGroup"),
            QueueIdConverter.of(request.text("topic"), request.number("queueId")),
            readerOf(request),
            Step.valueOf(WireEnum.REPORT_STEP.read(request)),
            request.longOr("sequence", 0),
            request.longOr("position", ProgressReport.NO_POSITION),
            new ProgressReport.FailureRules(
                request.numberOr("maxAttempts", 0), request.flag("keyWaits", true)),
            ReportEntryDecoder.decode(body));
    return from.runConcurrently(() -> {
      Result result =
          isOfLostHistory(services, request, report, from)
              ? new Result(
                  Status.REVOKED,
                  ProgressReport.NO_POSITION,
                  report.entries().stream().map(Entry::offset).toList())
              : services.consuming().report(report);
      if (report.step() == Step.RELEASE) {
        services
            .consuming()
            .handover()
            .committed(report.consumerGroup(), from.clientId(), report.queue());
      }
      Map<String, String> fields = ConnectionPositions.responseFields(services, request);
      fields.put("status", result.status().name());
      fields.put("position", Long.toString(result.position()));
      fields.put(
          "stale", result.stale().stream().map(String::valueOf).collect(Collectors.joining(",")));
      return RemotingResponse.success(fields);
    });
  }

  /** After a restore of the store, the reader's offsets may name other messages. Blocks. */
  private static boolean isOfLostHistory(
      BrokerServices services,
      RequestFields request,
      ProgressReport report,
      RemotingConnection from) {
    long reached =
        Math.max(
            report.position(),
            report.entries().stream().mapToLong(it -> it.offset() + 1).max().orElse(-1));
    return (report.step() == Step.CONTINUE || report.step() == Step.RELEASE)
        && reached >= 0
        && from.positions()
            .correction(services, request, from, report.queue(), reached)
            .isPresent();
  }
}
