package io.escrowmq.broker.lookup;

import io.escrowmq.broker.lookup.StoredMessageSearch.Tier;
import io.escrowmq.spi.protocol.transactions.AuditEvent;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageIndex.Field;
import io.escrowmq.spi.storage.engine.KeyPhrase;
import io.escrowmq.tx.HeldMessageReader;
import io.escrowmq.tx.MultiMessageCoordinator;
import io.escrowmq.tx.TransactionQueryService;
import io.escrowmq.tx.audit.AuditEventParser;
import io.escrowmq.tx.audit.AuditReader;
import io.escrowmq.tx.audit.AuditTrail;
import io.escrowmq.tx.audit.AuditedMessage;
import io.escrowmq.tx.requests.TxHandle;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Searches the audit trail for decided transactions. Blocks. Thread-safe. */
final class DecisionSearch {
  private final StoredMessageSearch stored;
  private final HeldMessageSearch held;
  private final HeldMessageReader contents;

  DecisionSearch(StoredMessageSearch stored, HeldMessageSearch held, HeldMessageReader contents) {
    this.held = held;
    this.contents = contents;
    this.stored = stored;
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
    Stream.of(
            AuditTrail.sanitizeKey(TransactionQueryService.recordedKey(key)),
            KeyPhrase.of(key).lookupWord())
        .distinct()
        .map(word -> stored.find(progress, tier, AuditTrail.QUEUE.topic(), Field.KEY, word))
        .flatMap(found ->
            AuditReader.parse(new MessageIndex.Answer(found, Optional.empty())).records().stream())
        .filter(it -> it.decision().isPresent())
        .forEach(it -> add(progress, it));
  }

  /** Explains an empty result if a rollback may have had the key without recording it. */
  void reportOmittedKeys(LookupProgress progress) {
    if (!progress.hasMatches()
        && stored.hasKey(progress, AuditTrail.QUEUE, AuditTrail.KEYS_OMITTED_WORD)) {
      progress.addGap(
          SearchGap.Place.TRANSACTIONS,
          "A rollback had more or longer keys than its audit record holds. Search for the transaction's key.");
    }
  }

  private void add(LookupProgress progress, AuditEvent decision) {
    LookupQuery query = progress.query();
    boolean whole =
        query.key().equals(decision.handle())
            || TransactionQueryService.recordedKey(query.key()).equals(decision.key());
    AuditedMessage.of(decision).reversed().stream()
        .filter(it -> whole || query.isAmong(it.keys()) || query.key().equals(it.uniqueId()))
        .filter(it -> query.selects(it.topic()))
        .limit(query.limit() + 1L)
        .forEach(it -> {
          if (!it.committed() || !addCommitted(progress, decision, it)) {
            progress.add(List.of(decision.handle(), it), match(decision, it));
          }
        });
  }

  /** Adds a committed message itself, and returns false if the message was not found. */
  private boolean addCommitted(
      LookupProgress progress, AuditEvent decision, AuditedMessage message) {
    TxHandle handle = TxHandle.parse(decision.handle());
    boolean half = isHalfMessage(decision);
    // The store forgets a hold after some days, but the record may have the message's id.
    String id = half ? decision.key() : message.uniqueId();
    if (!id.isEmpty() && stored.addByUniqueId(progress, message.queueId(), id)) {
      return true;
    }
    HoldId hold = half ? handle.holdId() : contents.holdOf(handle, message);
    return held.addIfHeld(progress, hold) || stored.addReleased(progress, message.queueId(), hold);
  }

  private static boolean isHalfMessage(AuditEvent decision) {
    return !decision.queue().equals(MultiMessageCoordinator.QUEUE.toString());
  }

  private LookupMatch match(AuditEvent decision, AuditedMessage message) {

    String detail =
        "by "
            + decision.by().toLowerCase(Locale.ROOT).replace('_', ' ')
            + (decision.identity().isEmpty() ? "" : " " + decision.identity())
            + (decision.reason().isEmpty() ? "" : ": " + decision.reason());
    return new LookupMatch(
        message.committed() ? MatchState.COMMITTED : MatchState.ROLLED_BACK,
        message.topic(),
        List.of(),
        isHalfMessage(decision) ? decision.key() : message.uniqueId(),
        message.keys(),
        AuditEventParser.number(decision, "heldAt"),
        new LookupMatch.InTransaction(
            decision.handle(),
            decision.producerGroup(),
            Optional.of(decision.atMs()),
            Optional.empty(),
            detail));
  }
}
