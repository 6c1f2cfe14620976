package io.escrowmq.broker.outbox;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.access.ForeignText;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxReport.RejectedRow;
import io.escrowmq.spi.storage.MessageProperties;
import java.time.Duration;
import java.util.regex.Pattern;

/** Validates the requests of relays. Each method throws {@link BrokerException}. */
final class OutboxChecks {

  private static final Pattern SOURCE = Pattern.compile("[A-Za-z0-9_.:-]{1,127}");
  private static final int MAX_HOLDER_CHARS = 255;
  private static final int MAX_REPORT_TEXT_CHARS = 1_000;
  private static final Duration MAX_KEEP_SENT = Duration.ofDays(30);

  private OutboxChecks() {}

  static void checkSource(String source) {
    require(
        SOURCE.matcher(source).matches(),
        "the source of an outbox must have 1 to 127 letters, digits and characters of _-.:");
  }

  static void checkLease(OutboxLease lease) {
    checkSource(lease.source());
    require(lease.epoch() > 0, "the epoch of an outbox must be positive");
    String holder = lease.holder();
    require(
        !holder.isEmpty()
            && holder.length() <= MAX_HOLDER_CHARS
            && holder.equals(ForeignText.inOneLine(holder)),
        "the holder of an outbox must have 1 to " + MAX_HOLDER_CHARS + " printable characters");
  }

  static void checkBatch(OutboxBatch batch) {
    require(batch.sequence() > 0, "the sequence of a batch must be positive");
    require(
        batch.messages().size() <= OutboxBatch.MAX_MESSAGES,
        "a batch may have at most " + OutboxBatch.MAX_MESSAGES + " messages");
    require(
        batch.identity().size() <= OutboxBatch.MAX_IDENTITY_BYTES,
        "the identity of a batch may have at most " + OutboxBatch.MAX_IDENTITY_BYTES + " bytes");
  }

  static void checkReconciliation(OutboxReconciliation request) {
    checkSource(request.origin());
    require(
        request.keepSentMs() >= 0 && request.keepSentMs() <= MAX_KEEP_SENT.toMillis(),
        "sent batches may be kept for 0 to " + MAX_KEEP_SENT.toDays() + " days");
    require(
        request.batches().size() <= OutboxReconciliation.MAX_BATCHES
            && request.losses().size() <= OutboxReconciliation.MAX_LOSSES,
        "a reconciliation may have "
            + OutboxReconciliation.MAX_BATCHES
            + " batches and "
            + OutboxReconciliation.MAX_LOSSES
            + " losses");
    request.batches().forEach(batch -> checkSource(batch.source()));
    for (OutboxReconciliation.Loss loss : request.losses()) {
      checkSource(loss.source());
      require(
          loss.sequence() >= 0 && loss.fromMs() >= 0 && loss.toMs() >= 0 && loss.messages() >= 0,
          "the numbers of a loss must not be negative");
    }
  }

  static void checkMessage(SendRequest message) {
    if (MessageProperties.find(message.propertiesText(), PropertyNames.IDEMPOTENCY_KEY)
        .isPresent()) {
      throw BrokerExceptions.illegalMessage(
          "a message of an outbox cannot have an idempotency key",
          "Remove the key, and prevent a repeated transaction with a unique constraint in the database.");
    }
  }

  static SendRequest withoutSender(SendRequest message) {
    String properties = message.propertiesText();
    return properties.contains(OutboxBatch.SENDER_PROPERTY)
        ? message.toBuilder()
            .contents(
                MessageProperties.remove(properties, OutboxBatch.SENDER_PROPERTY), message.body())
            .build()
        : message;
  }

  /** Rejects a user other than the owner. Either name is empty if authentication was disabled. */
  static void checkOwner(String source, String owner, String user) {
    if (!owner.isEmpty() && !user.isEmpty() && !owner.equals(user)) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "user %s may not use the outbox %s, which belongs to another user"
              .formatted(user, source),
          "If the application's user has changed, run './mq outbox assign %s %s'."
              .formatted(source, user));
    }
  }

  /** Returns the report with each text shortened to one line of bounded length. */
  static OutboxReport sanitized(OutboxReport report) {
    require(
        report.waitingRows() >= 0 && report.oldestAgeMs() >= 0 && report.rejectedRows() >= 0,
        "the numbers of a report must not be negative");
    return new OutboxReport(
        shortened(report.description()),
        report.waitingRows(),
        report.oldestAgeMs(),
        report.rejectedRows(),
        shortened(report.error()),
        report.rejected().stream().map(OutboxChecks::sanitized).toList(),
        report.executedResend(),
        report.keepSentOff());
  }

  private static RejectedRow sanitized(RejectedRow row) {
    return new RejectedRow(
        shortened(row.messageId()),
        shortened(row.topic()),
        shortened(row.keys()),
        shortened(row.orderingKey()),
        row.createdAtMs(),
        shortened(row.reason()));
  }

  private static String shortened(String text) {
    return ForeignText.inOneLine(
        text.substring(0, Math.min(text.length(), MAX_REPORT_TEXT_CHARS)).replace('\n', ' '));
  }

  private static void require(boolean condition, String rule) {
    if (!condition) {
      throw BrokerExceptions.invalidParameter(rule, "See docs/internals/formats/outbox.md.");
    }
  }
}
