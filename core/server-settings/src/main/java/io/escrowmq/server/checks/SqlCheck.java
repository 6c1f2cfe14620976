package io.escrowmq.server.checks;

import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.storage.jdbc.journal.JournalCheck;
import io.escrowmq.tx.requests.CheckChannel.CheckRequest;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.ExternalCheck;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Resolves a transaction from the journal table in the producer group's database. Thread-safe.
 *
 * @param name the name for the audit record, without a password
 * @param byHandle true if the journal's key is the handle; false if it is the message's unique key
 */
record SqlCheck(JournalCheck journal, String name, boolean byHandle) implements ExternalCheck {

  /** The maximum number of concurrent checks, which equals the size of the connection pool. */
  private static final int MAX_CONCURRENT = 4;

  @Override
  public DecisionMaker.Kind kind() {
    return DecisionMaker.Kind.SQL_CHECK;
  }

  @Override
  public int maxConcurrent() {
    return MAX_CONCURRENT;
  }

  @Override
  public CompletionStage<Answer> checkBack(CheckRequest checkRequest) {
    Optional<String> key =
        byHandle
            ? Optional.of(checkRequest.handle().toString())
            : checkRequest.message().uniqueKey().filter(it -> !it.isEmpty());
    if (key.isEmpty()) {
      // Without a key, the transaction can be neither found in the journal nor marked there as
      // rolled back.
      return CompletableFuture.completedFuture(new Answer.Unknown());
    }
    CompletableFuture<Answer> result = new CompletableFuture<>();
    Thread.ofVirtual()
        .name("sql-check")
        .start(() -> {
          try {
            result.complete(answer(journal.settle(key.get())));
          } catch (Exception e) { // top of a thread: passed on to the caller
            result.completeExceptionally(e);
          }
        });
    return result;
  }

  @Override
  public void close() {
    journal.close();
  }

  private static Answer answer(Optional<JournalCheck.Verdict> verdict) {
    if (verdict.isEmpty()) {
      return new Answer.Unknown();
    }
    return switch (verdict.get()) {
      case COMMITTED -> new Answer.Decided(Decision.COMMIT);
      case ROLLED_BACK -> new Answer.Decided(Decision.ROLLBACK);
    };
  }
}
