package io.escrowmq.outbox;

import io.escrowmq.light.internal.outbox.OutboxBrokers.Loss;
import io.escrowmq.light.internal.outbox.OutboxBrokers.LossKind;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The latest restores of the database that the relay has reported to one broker. A broker whose
 * store goes back forgets these reports, so the relay keeps them too.
 */
final class SenderLossLog {

  /** Followed by a broker's name: the attribute with the losses, newest first. */
  static final String PREFIX = "restored:";

  /** An attribute has 200 characters, and an entry at most 66. */
  private static final int MAX_LOSSES = 3;

  /** Less than the 30 days in which a broker recognizes a repeated report. */
  private static final long MAX_AGE_MS = Duration.ofDays(29).toMillis();

  private final RelayLease lease;
  private final String attribute;

  SenderLossLog(RelayLease lease, String broker) {
    this.lease = lease;
    this.attribute = PREFIX + broker;
  }

  /** Replaces an entry of the same source, which an interrupted reconciliation has left. */
  void add(Loss loss) throws SQLException {
    Stream<Loss> older =
        recent(loss.toMs()).stream().filter(it -> !it.source().equals(loss.source()));
    lease.setAttribute(
        attribute,
        Stream.concat(Stream.of(loss), older)
            .limit(MAX_LOSSES)
            .map(it ->
                String.format(
                    Locale.ROOT, "%s %x %x %x", it.source(), it.sequence(), it.fromMs(), it.toMs()))
            .collect(Collectors.joining(",")));
  }

  /** Returns the losses that may be reported again, newest first. */
  List<Loss> recent(long nowMs) {
    return Stream.of(lease.attribute(attribute).split(",", -1))
        .filter(it -> !it.isEmpty())
        .map(SenderLossLog::parse)
        .filter(it -> nowMs - it.toMs() <= MAX_AGE_MS)
        .toList();
  }

  private static Loss parse(String text) {
    String[] fields = text.split(" ", -1);
    return new Loss(
        LossKind.SENDER,
        fields[0],
        Long.parseLong(fields[1], 16),
        Long.parseLong(fields[2], 16),
        Long.parseLong(fields[3], 16),
        0);
  }
}
