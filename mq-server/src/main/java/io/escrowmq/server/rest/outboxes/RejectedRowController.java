package io.escrowmq.server.rest.outboxes;

import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.spi.protocol.outbox.OutboxAdmin;
import io.escrowmq.spi.protocol.outbox.OutboxAdmin.RejectedRows;
import io.escrowmq.spi.protocol.outbox.OutboxReport.RejectedRow;
import io.escrowmq.spi.protocol.security.Role;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Lists and resends the outbox rows that relays report as rejected. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/outboxes/{source}")
record RejectedRowController(BrokerResolver brokers, RestCaller caller) {

  /**
   * A row whose message the brokers refuse.
   *
   * @param orderingKey empty if the message has none
   * @param createdAt the time at which the application wrote the row
   */
  record RejectedRowView(
      String messageId,
      String topic,
      List<String> keys,
      String orderingKey,
      Instant createdAt,
      String reason) {

    static RejectedRowView of(RejectedRow row) {
      return new RejectedRowView(
          row.messageId(),
          row.topic(),
          Stream.of(row.keys().split(" ", -1)).filter(it -> !it.isEmpty()).toList(),
          row.orderingKey(),
          Instant.ofEpochMilli(row.createdAtMs()),
          row.reason());
    }
  }

  /**
   * The rejected rows in a relay's last report, oldest first.
   *
   * @param unlisted the number of further rejected rows
   */
  record RejectedRowList(List<RejectedRowView> rows, long unlisted, Instant reportedAt) {}

  /**
   * Selects rejected rows by either {@code messageIds} or {@code all}.
   *
   * @param all true for all rejected rows, including the unlisted ones
   */
  record OutboxResendRequest(
      @Nullable List<String> messageIds, @Nullable Boolean all, @Nullable String reason) {}

  /** The number of rows that the relay is going to resend. */
  record OutboxResendResult(long requested) {}

  /** Lists the oldest 1,000 rejected rows of an outbox. */
  @GetMapping("/rejected")
  @MergedBy(LatestList.class)
  RejectedRowList list(@PathVariable String source) {
    OutboxAdmin admin = brokers.current().outboxes().admin();
    RejectedRows found =
        Stream.concat(
                admin.rejected().stream(),
                admin.list().stream().map(it -> new RejectedRows(it, List.of())))
            .filter(it -> it.outbox().lease().source().equals(source))
            .findFirst()
            .orElseThrow(() -> OutboxController.notFound(source));
    return new RejectedRowList(
        found.rows().stream().map(RejectedRowView::of).toList(),
        found.unlisted(),
        Instant.ofEpochMilli(found.outbox().reportedAtMs()));
  }

  /**
   * Makes the relay resend rejected rows after its next report. A row that is rejected again stays
   * listed.
   */
  @PostMapping("/resend")
  @MergedBy(FirstAcceptance.class)
  @RequiresRole(Role.OPERATE)
  OutboxResendResult resend(@PathVariable String source, @RequestBody OutboxResendRequest request) {
    List<String> ids = Objects.requireNonNullElse(request.messageIds(), List.of());
    if (Boolean.TRUE.equals(request.all()) ? request.messageIds() != null : ids.isEmpty()) {
      throw ApiException.invalid(
          "Exactly one of 'messageIds' and 'all' is required",
          "Name at least one id, or send {\"all\":true} (command line: --all).");
    }
    caller.recordReason(request.reason());
    return new OutboxResendResult(
        brokers
            .current()
            .outboxes()
            .admin()
            .resend(source, ids)
            .orElseThrow(() -> OutboxController.notFound(source)));
  }

  /** Returns the first error of a broker that may know the source, or else a 404. */
  private static BrokerResponse errorOf(List<BrokerResponse> responses) {
    return responses.stream()
        .filter(it -> it.status() != HttpStatus.NOT_FOUND.value())
        .findFirst()
        .orElse(responses.getFirst());
  }

  /** Returns the latest report. Every broker gets the reports, so one response is enough. */
  static final class LatestList implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      List<BrokerResponse> responses = List.copyOf(request.sendToAll(Map.of()).values());
      return responses.stream()
          .filter(BrokerResponse::ok)
          .max(Comparator.comparing(it -> Instant.parse(it.text("reportedAt"))))
          .orElseGet(() -> errorOf(responses));
    }
  }

  /** Passes the request to one broker that the relay reaches. */
  static final class FirstAcceptance implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      List<BrokerResponse> errors = new ArrayList<>();
      for (String broker : request.brokers()) {
        BrokerResponse response = request.send(broker);
        if (response.ok()) {
          return response;
        }
        errors.add(response);
      }
      return errorOf(errors);
    }
  }
}
