package io.escrowmq.broker.lookup;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.transactions.OrderingWaits;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.engine.KeyPhrase;
import io.escrowmq.tx.HeldMessageReader;
import io.escrowmq.tx.TransactionQueryService;
import io.escrowmq.tx.requests.TxHandle;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Searches delayed messages, and the messages of undecided and blocked transactions. Holds have no
 * index of keys, so the store scans them. Blocks. Thread-safe.
 */
final class HeldMessageSearch {
  private static final int PAGE_SIZE = 5_000;

  /** A comparison of unique ids reads each message. */
  private static final int MAX_COMPARED_IDS = 500;

  private static final Pattern HANDLE = Pattern.compile("([0-7][0-9a-f]{15}){2}");

  private final Escrow escrow;
  private final TransactionQueryService transactions;
  private final HeldMessageReader contents;
  private final OrderingWaits waits;

  HeldMessageSearch(
      Escrow escrow,
      TransactionQueryService transactions,
      HeldMessageReader contents,
      OrderingWaits waits) {
    this.escrow = escrow;
    this.transactions = transactions;
    this.contents = contents;
    this.waits = waits;
  }

  /** Finds the undecided transactions that have the text as their unique key or handle. */
  void byTransaction(LookupProgress progress) {
    String key = progress.query().key();
    Stream.concat(
            transactions.undecided(key).stream().map(TransactionEntry::handle),
            Stream.of(key).filter(HANDLE.asMatchPredicate()))
        .flatMap(handle -> contents.holdsOf(TxHandle.parse(handle)).stream())
        .forEach(id -> addIfHeld(progress, id));
  }

  /** Returns false if the hold has ended. */
  boolean addIfHeld(LookupProgress progress, HoldId id) {
    progress.checkDeadline(remedy(HoldKind.MEMBER));
    Optional<HeldMessage> held = escrow.get(id);
    held.ifPresent(it -> add(progress, it));
    return held.isPresent();
  }

  void byKey(LookupProgress progress, HoldKind kind) {
    if (count(progress.query(), kind) == 0) {
      return;
    }
    KeyPhrase phrase = KeyPhrase.of(progress.query().key());
    Optional<HoldId> after = Optional.empty();
    do {
      progress.checkDeadline(remedy(kind));
      Escrow.Matches page = escrow.withKey(kind, phrase.lookupWord(), after, PAGE_SIZE);
      addMatching(progress, page.holds(), phrase::isIn);
      after = page.next();
    } while (after.isPresent());
  }

  void byUniqueId(LookupProgress progress, HoldKind kind, SearchGap.Place place) {
    if (progress.hasMatchByKey() || count(progress.query(), kind) == 0) {
      return;
    }
    List<HoldEntry> holds = escrow.scan(kind, Optional.empty(), MAX_COMPARED_IDS + 1);
    if (holds.size() > MAX_COMPARED_IDS) {
      progress.addGap(
          place,
          "More than %s messages are waiting, so they were searched by key, but not by unique id. %s"
              .formatted(MAX_COMPARED_IDS, remedy(kind)));
    } else {
      addMatching(
          progress, holds, it -> it.uniqueKey().equals(Optional.of(progress.query().key())));
    }
  }

  private long count(LookupQuery query, HoldKind kind) {
    return escrow.counts().entrySet().stream()
        .filter(it -> it.getKey().kind() == kind)
        .filter(it -> query.selects(it.getKey().topic()) || TopicNames.isRetry(it.getKey().topic()))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  private static String remedy(HoldKind kind) {
    return kind == HoldKind.DELAY ? "Use './mq delayed list --key KEY'." : "Use './mq tx list'.";
  }

  private void addMatching(
      LookupProgress progress, List<HoldEntry> holds, Predicate<Message> wanted) {
    for (HoldEntry hold : holds) {
      progress.checkDeadline(remedy(hold.kind()));
      escrow
          .get(hold.id())
          .filter(it -> wanted.test(it.message()))
          .ifPresent(it -> add(progress, it));
    }
  }

  private void add(LookupProgress progress, HeldMessage held) {
    HoldEntry hold = held.entry();
    if (hold.kind() == HoldKind.DELAY) {
      MatchState state =
          TopicNames.isRetry(hold.queue().topic()) ? MatchState.RETRY : MatchState.DELAYED;
      progress.add(
          hold.id(),
          LookupMatch.of(
              state,
              held.message(),
              hold.heldAtMs(),
              new LookupMatch.InSchedule(hold.id().toString(), hold.wakeAtMs())));
    } else {
      TransactionQueryService.transactionOf(hold)
          .ifPresent(handle -> progress.add(hold.id(), inTransaction(held, handle)));
    }
  }

  private LookupMatch inTransaction(HeldMessage held, TxHandle handle) {
    // A blocked commit can wait for longer than the store remembers the decision.
    Optional<TransactionEntry> entry =
        transactions.find(handle).map(TransactionDesk.Details::entry);
    Optional<String> blocker =
        waits
            .blockerOf(handle.toString())
            .map(OrderingWaits.Blocker::handle)
            .filter(it -> !it.equals(handle.toString()));
    MatchState state =
        switch (entry.map(TransactionEntry::state).orElse(TransactionEntry.State.COMMITTED)) {
          case HELD -> MatchState.OPEN;
          case PARKED -> MatchState.PARKED;
          case COMMITTED -> blocker.isPresent() ? MatchState.BLOCKED : MatchState.COMMITTED;
          case ROLLED_BACK -> MatchState.ROLLED_BACK;
        };
    return LookupMatch.of(
        state,
        held.message(),
        held.entry().heldAtMs(),
        new LookupMatch.InTransaction(
            handle.toString(),
            entry.map(TransactionEntry::producerGroup).orElse(""),
            entry.flatMap(TransactionEntry::decided).map(TransactionEntry.Decided::atMs),
            blocker,
            entry
                .flatMap(TransactionEntry::open)
                .map(it -> it.parked().toLowerCase(Locale.ROOT).replace('_', ' '))
                .orElse("")));
  }
}
