package io.escrowmq.crash;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records the sends that were acknowledged to the producers, and the outcomes of their local
 * transactions.
 */
final class Ledger {

  final Map<String, Address> plainAcknowledged = new ConcurrentHashMap<>();
  final Set<String> orderedAcknowledged = ConcurrentHashMap.newKeySet();
  final Map<String, Long> delayedAcknowledged = new ConcurrentHashMap<>();
  final Map<String, Boolean> transactionCommitted = new ConcurrentHashMap<>();
  final Map<String, Boolean> attempted = new ConcurrentHashMap<>();

  /** The location that the server's acknowledgement gave for a message. */
  record Address(String topic, String broker, int queue, long offset) {
    /** Returns a name for the queue that is unique across brokers. */
    String queueName() {
      return topic + "/" + broker + "/" + queue;
    }
  }

  /**
   * Records a local transaction's outcome. The first outcome wins, like an insert with a unique
   * key.
   */
  boolean decide(String key, boolean commit) {
    Boolean earlier = transactionCommitted.putIfAbsent(key, commit);
    return earlier == null ? commit : earlier;
  }

  /** Returns a one-line summary for the log. */
  String summary() {
    long committed = transactionCommitted.values().stream().filter(commit -> commit).count();
    return "%d attempted; acknowledged: %d plain, %d ordered, %d delayed; transactions: %d committed, %d rolled back"
        .formatted(
            attempted.size(),
            plainAcknowledged.size(),
            orderedAcknowledged.size(),
            delayedAcknowledged.size(),
            committed,
            transactionCommitted.size() - committed);
  }
}
