package io.escrowmq.broker.lookup;

import io.escrowmq.broker.forwarding.ShardForwarder;
import io.escrowmq.spi.protocol.outbox.OutboxAdmin;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxStatus;
import io.escrowmq.spi.storage.engine.KeyPhrase;
import java.util.List;

/**
 * Searches the rejected rows that outbox relays have reported, and names the tables with other
 * unsent rows. Thread-safe.
 */
final class OutboxRowSearch {
  /** A relay under load always has a few rows that are about to be sent. */
  private static final long MIN_BACKLOG_AGE_MS = 1_000;

  /** A shard learns only after a few seconds that its forwarded messages have arrived. */
  private static final long MIN_FORWARD_AGE_MS = 5_000;

  private final OutboxAdmin outboxes;
  private final ShardForwarder forwarder;

  OutboxRowSearch(OutboxAdmin outboxes, ShardForwarder forwarder) {
    this.outboxes = outboxes;
    this.forwarder = forwarder;
  }

  void search(LookupProgress progress) {
    for (OutboxAdmin.RejectedRows rejected : outboxes.rejected()) {
      String source = rejected.outbox().lease().source();
      rejected.rows().forEach(row -> addIfMatching(progress, source, row));
      if (rejected.unlisted() > 0) {
        addGap(progress, source, "has rejected rows that its relay has not listed");
      }
    }
    for (OutboxStatus outbox : outboxes.list()) {
      if (outbox.silent()) {
        addGap(progress, outbox.lease().source(), "has no relay that reports");
      } else if (outbox.report().oldestAgeMs() >= MIN_BACKLOG_AGE_MS) {
        addGap(progress, outbox.lease().source(), "has rows that wait to be sent");
      }
    }
    if (forwarder.hasBacklog(MIN_FORWARD_AGE_MS)) {
      progress.addGap(
          SearchGap.Place.OUTBOXES,
          "Messages are waiting to be forwarded to another broker. Repeat the search later.");
    }
  }

  private static void addIfMatching(
      LookupProgress progress, String source, OutboxReport.RejectedRow row) {
    List<String> keys = row.keys().isBlank() ? List.of() : KeyPhrase.of(row.keys()).words();
    if (row.hasKeyOrId(progress.query().key()) || progress.query().isAmong(keys)) {
      progress.add(
          List.of(source, row.messageId()),
          new LookupMatch(
              MatchState.REJECTED,
              row.topic(),
              List.of(),
              row.messageId(),
              keys,
              row.createdAtMs(),
              new LookupMatch.InOutbox(source, row.reason())));
    }
  }

  private static void addGap(LookupProgress progress, String source, String condition) {
    progress.addGap(
        SearchGap.Place.OUTBOXES, "Outbox %s %s. Query its table.".formatted(source, condition));
  }
}
