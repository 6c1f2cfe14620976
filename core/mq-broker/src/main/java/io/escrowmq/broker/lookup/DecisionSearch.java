package io.escrowmq.broker.lookup;

import io.escrowmq.broker.lookup.StoredMessageSearch.Tier;
import io.escrowmq.spi.protocol.transactions.AuditEvent;
import io.escrowmq.spi.protocol.transactions.OrderingWaits;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageIndex.Field;
import io.escrowmq.spi.storage.engine.KeyPhrase;
import io.escrowmq.tx.MultiMessageCoordinator;
import io.escrowmq.tx.audit.AuditEventParser;
import io.escrowmq.tx.audit.AuditReader;
import io.escrowmq.tx.audit.AuditTrail;
import io.escrowmq.tx.audit.AuditedMessage;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Searches the audit trail for decided transactions. Blocks. Thread-safe. */
final class DecisionSearch {
  private final StoredMessageSearch stored;
  private final OrderingWaits waits;

  DecisionSearch(StoredMessageSearch stored, OrderingWaits waits) {
    this.stored = stored;
    this.waits = waits;
  }

  void searchArchive(LookupProgress progress) {
    if (!stored.hasArchived(AuditTrail.QUEUE)) {
      return;
    }
    if (progress.query().archive()) {
      search(progress, Tier.ARCHIVE);
    } else {
      progress.addGap(
          SearchGap.Place.ARCHIVE, "The request excludes the archived decisions of transactions.");
    }
  }

  void search(LookupProgress progress, Tier tier) {
    String key = progress.query().key();
    // A transaction's key is indexed as one word, and the keys of its messages word by word.
    Stream.of(AuditTrail.sanitizeKey(key), KeyPhrase.of(key).lookupWord())
        .distinct()
        .map(word -> stored.find(progress, tier, AuditTrail.QUEUE.topic(), Field.KEY, word))
        .flatMap(found ->
            AuditReader.parse(new MessageIndex.Answer(found, Optional.empty())).records().stream())
        .filter(it -> it.decision().isPresent())
        .forEach(it -> add(progress, it));
  }

  private void add(LookupProgress progress, AuditEvent decision) {
    LookupQuery query = progress.query();
    boolean whole = query.key().equals(decision.handle()) || query.key().equals(decision.key());
    String uniqueId =
        decision.queue().equals(MultiMessageCoordinator.QUEUE.toString()) ? "" : decision.key();
    for (AuditedMessage message : AuditedMessage.of(decision)) {
      if ((whole || query.isAmong(message.keys())) && !addPublished(progress, message, uniqueId)) {
        progress.add(List.of(decision.handle(), message), match(decision, message, uniqueId));
      }
    }
  }

  /** Adds a committed message itself, and returns false if the message was not found. */
  private boolean addPublished(LookupProgress progress, AuditedMessage message, String uniqueId) {
    if (!message.committed() || uniqueId.isEmpty()) {
      return false;
    }
    stored.search(progress, Tier.LOCAL, List.of(message.topic()), Field.UNIQUE_ID, uniqueId);
    return progress.hasPublished(message.topic(), uniqueId);
  }

  private LookupMatch match(AuditEvent decision, AuditedMessage message, String uniqueId) {
    Optional<String> blocker =
        waits
            .blockerOf(decision.handle())
            .filter(_ -> message.committed())
            .map(OrderingWaits.Blocker::handle);
    MatchState committed = blocker.isPresent() ? MatchState.BLOCKED : MatchState.COMMITTED;
    String detail =
        "by "
            + decision.by().toLowerCase(Locale.ROOT).replace('_', ' ')
            + (decision.identity().isEmpty() ? "" : " " + decision.identity())
            + (decision.reason().isEmpty() ? "" : ": " + decision.reason());
    return new LookupMatch(
        message.committed() ? committed : MatchState.ROLLED_BACK,
        message.topic(),
        List.of(),
        uniqueId,
        message.keys(),
        AuditEventParser.number(decision, "heldAt"),
        new LookupMatch.InTransaction(
            decision.handle(),
            decision.producerGroup(),
            Optional.of(decision.atMs()),
            blocker,
            detail));
  }
}
