package io.escrowmq.rehearsal.load;

import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.rehearsal.site.DatabasePair;
import java.util.Set;
import java.util.stream.Collectors;

/** A ledger's position at a time at which the standby had every acknowledged message. */
public final class LedgerMark {
  private final String topic;
  private final MessageLedger ledger;
  private final int first;

  LedgerMark(String topic, MessageLedger ledger) {
    this.topic = topic;
    this.ledger = ledger;
    // The last send can be in progress.
    this.first = Math.max(0, ledger.nextNumber() - 1);
  }

  /**
   * Excuses exactly those later messages that the promoted database lacks, and fails if there is
   * none.
   */
  public void rewindTo(DatabasePair database) throws Exception {
    int lost = ledger.rewind(first, numbers(database, "mq_message"), numbers(database, "mq_hold"));
    require("the database lacks acknowledged messages of " + topic + ": " + lost, lost > 0);
  }

  private Set<Integer> numbers(DatabasePair database, String table) throws Exception {
    String sql =
        database.shardSchemas().stream()
            .map(schema ->
                "select message_keys from %1$s.%2$s join %1$s.mq_queue using (queue_id) where topic = '%3$s'"
                    .formatted(schema, table, topic))
            .collect(Collectors.joining(" union "));
    return database
        .product()
        .query(database.primary(), sql)
        .lines()
        .map(Integer::valueOf)
        .collect(Collectors.toSet());
  }
}
