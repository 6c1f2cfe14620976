package io.escrowmq.broker.admin;

import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.tx.audit.AuditTrail;
import java.util.Optional;

/** Counts the requests that contradicted a transaction's decision. Blocking and thread-safe. */
@FunctionalInterface
public interface TransactionConflicts {

  int MAX_COUNT = 64;

  /** Returns the number of conflicts from a store time on, at most {@link #MAX_COUNT}. */
  int countSince(long fromMs);

  /** Uses the key index, because a scan of the audit trail would read every decision. */
  static TransactionConflicts in(Storage storage) {
    return fromMs ->
        storage
            .index()
            .find(
                new MessageIndex.Query(
                    AuditTrail.QUEUE.topic(),
                    MessageIndex.Field.KEY,
                    AuditTrail.CONFLICT_WORD,
                    fromMs,
                    Long.MAX_VALUE,
                    MAX_COUNT,
                    Optional.empty()))
            .messages()
            .size();
  }
}
