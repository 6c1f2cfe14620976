package io.escrowmq.tx;

import io.escrowmq.spi.protocol.transactions.AuditEvent;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.Details;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.Page;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.Query;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.Trail;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.TrailQuery;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.UndecidedCount;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.State;
import io.escrowmq.spi.storage.DecidedHold;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.audit.AuditEventParser;
import io.escrowmq.tx.audit.AuditReader;
import io.escrowmq.tx.audit.AuditedMessage;
import io.escrowmq.tx.counts.UndecidedCounter;
import io.escrowmq.tx.requests.TxHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Answers queries about open and decided transactions. Nothing is kept in memory: undecided
 * transactions are read from the store's holds, and decided ones from the audit trail. Each page
 * scans a bounded number of both, so it may have fewer entries than requested, or none, without
 * being the last; only the absence of a cursor marks the end. The key of a query is either a unique
 * key, which is found without scanning other transactions, or one of the messages' keys, for which
 * the undecided transactions are searched. Blocks. Thread-safe.
 */
public final class TransactionQueryService {

  /** The maximum number of holds or audit records that are scanned for one page. */
  public static final int MAX_SCANNED = 20_000;

  /** The maximum number of entries or records in a page. */
  public static final int MAX_LIMIT = 1000;

  private static final int SCAN_PAGE = 512;

  /**
   * The number of holds that are searched for a message key in one call to the store, and the
   * maximum for one page.
   */
  private static final int SEARCH_PAGE = 10_000;

  private static final int MAX_SEARCHED = 10 * SEARCH_PAGE;

  /**
   * Reading the message rows of one multi-message transaction counts as this many holds against
   * {@code MAX_SCANNED}.
   */
  private static final int MULTI_MESSAGE_COST = 20;

  private static final Optional<TransactionListCursor> ENDED = Optional.empty();
  private static final int KEY_PAGE = 64;

  private final Storage storage;
  private final TimeSource time;
  private final AuditReader audit;
  private final CursorCipher cipher;
  private final MultiMessageRows members;
  private final HeldMessageReader contents;
  private final TransactionEntryFactory entries;
  private final TransactionDetailsReader details;
  private final UndecidedCounter counter;

  TransactionQueryService(
      Storage storage,
      TimeSource time,
      CursorCipher cipher,
      HeldMessageReader contents,
      UndecidedCounter counter) {
    this.counter = counter;
    this.storage = storage;
    this.time = time;
    this.cipher = cipher;
    this.audit = new AuditReader(storage);
    this.members = new MultiMessageRows(storage);
    this.contents = contents;
    this.entries = new TransactionEntryFactory(storage);
    this.details = new TransactionDetailsReader(storage, audit, entries);
  }

  /**
   * Lists transactions: first parked ones, then held ones, both in no particular order, then
   * decided ones, newest first.
   *
   * @throws IllegalArgumentException if the cursor was not issued for this store, or the limit is
   *     not 1 to {@link #MAX_LIMIT}
   */
  public Page list(Query query) {
    checkLimit(query.limit());
    PageScan pageScan = new PageScan(query);
    Optional<TransactionListCursor> at =
        Optional.of(query.cursor().map(this::cursor).orElse(TransactionListCursor.FIRST));
    while (at.isPresent() && pageScan.shouldContinue()) {
      at = step(pageScan, at.get());
    }
    return new Page(pageScan.found, at.map(this::encrypted));
  }

  /** See {@link io.escrowmq.spi.protocol.transactions.TransactionDesk#counts}. */
  public List<UndecidedCount> counts(State state) {
    return switch (state) {
      case HELD -> counter.counts(HoldKind.TRANSACTION);
      case PARKED -> counter.counts(HoldKind.PARKED);
      case COMMITTED, ROLLED_BACK ->
          throw new IllegalArgumentException("only undecided transactions are counted: " + state);
    };
  }

  /** Returns undecided transactions with the unique key, without scanning other transactions. */
  public List<TransactionEntry> undecided(String uniqueKey) {
    Optional<HoldId> after = Optional.of(KeyPrefix.of(uniqueKey).predecessor());
    return Stream.of(HoldKind.TRANSACTION, HoldKind.PARKED)
        .flatMap(kind -> storage.escrow().scan(kind, after, KEY_PAGE).stream())
        .flatMap(hold -> TransactionEntryFactory.open(hold).stream())
        .filter(it -> sameKey(uniqueKey, it.key()))
        .toList();
  }

  /**
   * Returns the transaction that has committed a visible message, while the store remembers the
   * decision. The message has only the first half of the handle.
   */
  public Optional<TxHandle> transactionOf(Message committed) {
    long a = committed.preparedTransactionOffset();
    return a <= 0
        ? Optional.empty()
        : storage.escrow().decided(Optional.of(new HoldId(a, 0)), 1).stream()
            .map(DecidedHold::id)
            .filter(id -> id.high() == a)
            .findFirst()
            .flatMap(TxHandle::of);
  }

  /** Returns the transaction of a half message, or of a multi-message transaction's message. */
  public static Optional<TxHandle> transactionOf(HoldEntry hold) {
    return MultiMessageBatches.transactionOf(hold.attributes()).or(() -> TxHandle.of(hold.id()));
  }

  /** Returns a transaction's key as audit records have it: a long key is shortened. */
  public static String recordedKey(String key) {
    return HoldAttributes.shortened(key);
  }

  private static void checkLimit(int limit) {
    if (limit < 1 || limit > MAX_LIMIT) {
      throw new IllegalArgumentException("the limit must be 1 to " + MAX_LIMIT + ": " + limit);
    }
  }

  private TransactionListCursor cursor(String text) {
    return TransactionListCursor.parse(cipher.decrypt(text));
  }

  private String encrypted(TransactionListCursor cursor) {
    return cipher.encrypt(cursor.toString());
  }

  /**
   * Returns a transaction with its audit events, but without any operator's pending proposal; empty
   * if the store has no record of it.
   */
  public Optional<Details> find(TxHandle handle) {
    return details.find(handle);
  }

  /**
   * Returns the audit records of a time range.
   *
   * @throws IllegalArgumentException if the cursor was not issued for this store, or the limit is
   *     not 1 to {@link #MAX_LIMIT}
   */
  public Trail events(TrailQuery query) {
    checkLimit(query.limit());
    long from = audit.offsetAt(query.fromMs());
    long end = query.toMs() == Long.MAX_VALUE ? audit.bounds().max() : audit.offsetAt(query.toMs());
    // The result is incomplete if the range begins at the first retained record and retention has
    // deleted earlier records.
    boolean complete = from > audit.bounds().min() || audit.bounds().min() == 0;
    Optional<Long> cursor = query.cursor().map(text -> cursor(text).offset());
    AuditReader.Page page =
        query.newestFirst()
            ? audit.backward(cursor.orElse(end), from, query.limit(), MAX_SCANNED, wanted(query))
            : audit.forward(cursor.orElse(from), end, query.limit(), MAX_SCANNED, wanted(query));
    return new Trail(
        details.events(page.records()),
        complete,
        page.next().map(next -> encrypted(TransactionListCursor.audit(next))));
  }

  private static Predicate<AuditEvent> wanted(TrailQuery query) {
    return record -> query.events().isEmpty() || query.events().contains(record.event());
  }

  /** The state of a page that is being collected. */
  private static final class PageScan {
    final Query query;
    final List<TransactionEntry> found = new ArrayList<>();
    int scanned;
    int searched;

    PageScan(Query query) {
      this.query = query;
    }

    boolean shouldContinue() {
      return remaining() > 0 && scanned < MAX_SCANNED && searched < MAX_SEARCHED;
    }

    int remaining() {
      return query.limit() - found.size();
    }

    boolean selects(State state) {
      return TransactionQueryService.selects(query, state);
    }

    /**
     * Returns false if the searched key is the entry's unique key, because the search by unique key
     * has already found that entry.
     */
    boolean isNew(TransactionEntry entry) {
      return query.key().filter(key -> sameKey(key, entry.key())).isEmpty();
    }
  }

  /**
   * Whether the query selects the state. A query without states selects undecided transactions, or
   * all if it has a key.
   */
  private static boolean selects(Query query, State state) {
    return query.states().isEmpty()
        ? query.key().isPresent() || state == State.HELD || state == State.PARKED
        : query.states().contains(state);
  }

  private Optional<TransactionListCursor> step(PageScan pageScan, TransactionListCursor at) {
    Optional<TransactionListCursor> onward =
        switch (at.source()) {
          case PARKED ->
              pageScan.selects(State.PARKED) ? held(pageScan, HoldKind.PARKED, at) : ENDED;
          case HELD ->
              pageScan.selects(State.HELD) ? held(pageScan, HoldKind.TRANSACTION, at) : ENDED;
          case DECIDED -> decided(pageScan, at);
          case ARCHIVED -> archived(pageScan, at);
          case PARKED_BY_WORD ->
              pageScan.selects(State.PARKED) ? byMessageKey(pageScan, HoldKind.PARKED, at) : ENDED;
          case HELD_BY_WORD ->
              pageScan.selects(State.HELD)
                  ? byMessageKey(pageScan, HoldKind.TRANSACTION, at)
                  : ENDED;
          case MEMBERS_BY_WORD ->
              pageScan.selects(State.PARKED) || pageScan.selects(State.HELD)
                  ? byMessageKey(pageScan, HoldKind.MEMBER, at)
                  : ENDED;
        };
    return onward.or(at::nextSource);
  }

  /** Searches one page of the archive, which ends the listing's page. */
  private Optional<TransactionListCursor> archived(PageScan pageScan, TransactionListCursor at) {
    pageScan.scanned = MAX_SCANNED;
    try {
      return pageScan.query.key().isPresent() ? decided(pageScan, at) : ENDED;
    } catch (StorageException e) {
      if (pageScan.found.isEmpty()) {
        throw e;
      }
      // The local results are returned, and the request for the next page gets the error.
      return Optional.of(at);
    }
  }

  private Optional<TransactionListCursor> decided(PageScan pageScan, TransactionListCursor at) {
    if (!pageScan.selects(State.COMMITTED) && !pageScan.selects(State.ROLLED_BACK)) {
      return ENDED;
    }
    return pageScan.query.key().isPresent() ? byKey(pageScan, at) : byTime(pageScan, at);
  }

  /**
   * Finds transactions that have the key among their messages' keys. Holds are not indexed by these
   * keys, so the store scans all holds. The scan is skipped if the key has the form of a
   * client-generated unique key. With more than {@code MAX_SEARCHED} holds, it is also skipped if
   * the key has already matched as a unique key.
   */
  private Optional<TransactionListCursor> byMessageKey(
      PageScan pageScan, HoldKind kind, TransactionListCursor at) {
    Optional<String> messageKey =
        pageScan.query.key().filter(key -> !KeyPrefix.isClientGenerated(key));
    if (messageKey.isEmpty()
        || (pageScan.searched == 0 && !pageScan.found.isEmpty() && hasTooManyHolds())) {
      return ENDED;
    }
    Escrow.Matches result =
        storage.escrow().withKey(kind, messageKey.get(), at.hold(), SEARCH_PAGE);
    pageScan.searched += SEARCH_PAGE;
    for (HoldEntry hold : result.holds()) {
      (kind == HoldKind.MEMBER ? anchorOf(hold, messageKey.get()) : Optional.of(hold))
          .flatMap(entry ->
              TransactionEntryFactory.open(entry)
                  .filter(it -> pageScan.isNew(it) && matches(pageScan, entry, it)))
          .ifPresent(pageScan.found::add);
      if (pageScan.remaining() == 0) {
        return Optional.of(TransactionListCursor.hold(at.source(), hold.id()));
      }
    }
    return result.next().map(id -> TransactionListCursor.hold(at.source(), id));
  }

  private boolean hasTooManyHolds() {
    return storage.escrow().counts().entrySet().stream()
            .filter(it -> it.getKey().kind() != HoldKind.DELAY)
            .mapToLong(Map.Entry::getValue)
            .sum()
        > MAX_SEARCHED;
  }

  /**
   * Returns the hold that represents the multi-message transaction of the given message. Returns
   * empty unless the message is the transaction's first with the key, so that the transaction is
   * listed once.
   */
  private Optional<HoldEntry> anchorOf(HoldEntry member, String messageKey) {
    return MultiMessageBatches.transactionOf(member.attributes())
        .filter(it -> contents.firstWith(it, messageKey).filter(member.id()::equals).isPresent())
        .flatMap(transaction -> storage.escrow().get(transaction.holdId()))
        .map(HeldMessage::entry);
  }

  /**
   * Scans one page of holds, and returns empty if there are no more. With a unique key, scans only
   * the adjacent holds whose handles can belong to that key. With a producer group, skips the holds
   * of other groups.
   */
  private Optional<TransactionListCursor> held(
      PageScan pageScan, HoldKind kind, TransactionListCursor at) {
    Optional<KeyPrefix> prefix = pageScan.query.key().map(KeyPrefix::of);
    Optional<String> group = pageScan.query.producerGroup();
    if (prefix.isEmpty() && group.isPresent()) {
      return counter
          .skipOthers(kind, group.get(), at.hold())
          .flatMap(after -> heldAfter(pageScan, kind, at, Optional.of(after)));
    }
    return heldAfter(pageScan, kind, at, at.hold().or(() -> prefix.map(KeyPrefix::predecessor)));
  }

  private Optional<TransactionListCursor> heldAfter(
      PageScan pageScan, HoldKind kind, TransactionListCursor at, Optional<HoldId> after) {
    Optional<KeyPrefix> prefix = pageScan.query.key().map(KeyPrefix::of);
    // The first page is small, so that a caller that needs only a few entries does not wait for a
    // large read.
    int size = prefix.isPresent() || pageScan.scanned == 0 ? KEY_PAGE : SCAN_PAGE;
    List<HoldEntry> page = storage.escrow().scan(kind, after, size);
    for (HoldEntry entry : page) {
      pageScan.scanned++;
      if (prefix.isPresent() && !prefix.get().matches(entry.id())) {
        return Optional.empty();
      }
      TransactionEntryFactory.open(entry)
          .filter(it -> pageScan.query.key().filter(key -> !sameKey(key, it.key())).isEmpty())
          .filter(it -> matches(pageScan, entry, it))
          .ifPresent(pageScan.found::add);
      if (!pageScan.shouldContinue()) {
        return Optional.of(TransactionListCursor.hold(at.source(), entry.id()));
      }
    }
    return page.size() < size
        ? Optional.empty()
        : Optional.of(TransactionListCursor.hold(at.source(), page.getLast().id()));
  }

  private Optional<TransactionListCursor> byTime(PageScan pageScan, TransactionListCursor at) {
    long below = at.position().isEmpty() ? audit.bounds().max() : at.offset();
    AuditReader.Page page =
        audit.backward(
            below,
            0,
            pageScan.remaining(),
            MAX_SCANNED - pageScan.scanned,
            record -> matches(pageScan.query, record));
    page.records().forEach(record -> pageScan.found.add(entries.decided(record)));
    pageScan.scanned = MAX_SCANNED;
    return page.next().map(TransactionListCursor::audit);
  }

  private Optional<TransactionListCursor> byKey(PageScan pageScan, TransactionListCursor at) {
    String key = pageScan.query.key().orElseThrow();
    int page = Math.min(KEY_PAGE, pageScan.remaining());
    AuditReader.Found found = audit.byKey(HoldAttributes.shortened(key), page, at.continuation());
    pageScan.scanned += KEY_PAGE;
    found.records().stream()
        .filter(record -> matches(pageScan.query, record))
        .forEach(record -> pageScan.found.add(entries.decided(record)));
    return found.continuation().map(it -> TransactionListCursor.key(at.source(), it));
  }

  private boolean matches(PageScan pageScan, HoldEntry hold, TransactionEntry entry) {
    Query query = pageScan.query;
    return selects(query, entry.state())
        && query.producerGroup().filter(it -> !it.equals(entry.producerGroup())).isEmpty()
        && oldEnough(query, entry.heldAtMs())
        && query.topic().filter(it -> !isFor(pageScan, hold, it)).isEmpty();
  }

  /** Whether any message of the transaction goes to the topic. */
  private boolean isFor(PageScan pageScan, HoldEntry hold, String topic) {
    if (!hold.queue().equals(MultiMessageCoordinator.QUEUE)) {
      return hold.queue().topic().equals(topic);
    }
    pageScan.scanned += MULTI_MESSAGE_COST;
    return members.read(TxHandle.of(hold.id()).orElseThrow()).members().values().stream()
        .anyMatch(it -> it.queue().topic().equals(topic));
  }

  private boolean matches(Query query, AuditEvent record) {
    return record
            .decision()
            .map(it -> selects(query, TransactionEntryFactory.state(it)))
            .orElse(false)
        && query.producerGroup().filter(it -> !it.equals(record.producerGroup())).isEmpty()
        && query.topic().filter(it -> !AuditEventParser.isFor(record, it)).isEmpty()
        && query.key().filter(it -> !isAbout(it, record)).isEmpty()
        && oldEnough(query, AuditEventParser.number(record, "heldAt"));
  }

  private static boolean isAbout(String key, AuditEvent record) {
    // A commit that left out the message with the key must not look like that message's commit.
    boolean committed = record.decision().orElseThrow() == TransactionEntry.Decision.COMMIT;
    return sameKey(key, record.key())
        || AuditedMessage.of(record).stream()
            .anyMatch(it ->
                it.committed() == committed
                    && (it.keys().contains(key) || it.uniqueId().equals(key)));
  }

  private static boolean sameKey(String wanted, String stored) {
    return HoldAttributes.shortened(wanted).equals(stored);
  }

  private boolean oldEnough(Query query, long heldAtMs) {
    return query.minAgeMs() <= 0 || time.nowMs() - heldAtMs >= query.minAgeMs();
  }
}
