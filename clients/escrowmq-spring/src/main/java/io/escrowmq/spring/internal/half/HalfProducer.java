package io.escrowmq.spring.internal.half;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.ClientLogin;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Transaction;
import io.escrowmq.light.Transactions;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.light.internal.StoreIdentity;
import io.escrowmq.spring.internal.client.BoundedWait;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.sending.LastDecision;
import io.escrowmq.tables.internal.JournalKeys;
import io.escrowmq.tables.internal.JournalTable;
import io.escrowmq.tables.internal.TableOwner;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The application's producer group on the brokers: begins and decides transactions, and answers
 * check-backs. No method waits for the confirmation of its decision. Thread-safe.
 */
final class HalfProducer {

  private static final Logger log = LoggerFactory.getLogger(HalfProducer.class);

  private static final Duration SWEEP_INTERVAL = Duration.ofMillis(500);

  /** Transactions in doubt beyond this limit wait for their check-back. */
  private static final int MAX_LOOKUPS = 4;

  private static final long UNREGISTER_TIMEOUT_MS = 2_000;

  private final Wire wire;
  private final Transactions transactions;
  private final JournalDirectory journals;
  private final JournalCleaner cleaner;
  private final JournalRegistrar registrar;
  private final AtomicBoolean hasSent = new AtomicBoolean();
  private final Set<EarlyHold> earlyHolds = ConcurrentHashMap.newKeySet();
  private final Semaphore lookups = new Semaphore(MAX_LOOKUPS);

  HalfProducer(SharedClient client, String group, Duration timeout, JournalDirectory journals) {
    this.wire = client.wire();
    this.transactions =
        client.get().transactions(group, journals::outcome).timeout(timeout).ordered().uniqueKeys();
    this.journals = journals;
    JournalKeys keys = new JournalKeys(group, client.address().servers(), journals.hasSinglePool());
    this.registrar =
        new JournalRegistrar(
            journals,
            keys,
            TableOwner.reachedAt(ClientLogin.of(client.get()).nameServers()),
            () ->
                wire.storeIdentity().thenApply(it -> it.map(StoreIdentity::clusterId).orElse("")));
    this.cleaner = new JournalCleaner(journals, keys, registrar::clusterKeys, this::undecidedKeys);
  }

  long nowMs() {
    return wire.clock().nowMs();
  }

  /** Expires early holds, as long as the client runs. */
  void sweepPeriodically() {
    wire.later(SWEEP_INTERVAL, this::sweepPeriodically);
    long nowMs = nowMs();
    earlyHolds.forEach(hold -> hold.expire(nowMs));
  }

  void cleanJournals(long nowMs) {
    cleaner.clean(nowMs);
  }

  void register() {
    registrar.refresh(nowMs());
  }

  /** Waits only briefly, because the marks also expire by themselves. */
  void unregister() {
    boolean unused =
        BoundedWait.onNewThread(
            "journal", () -> registrar.close(this::nowMs), UNREGISTER_TIMEOUT_MS);
  }

  String newKey(JournalDirectory.Identity journal, JournalTable table) throws SQLException {
    String key = registrar.newKey(journal, table, nowMs());
    if (!hasSent.get() && hasSent.compareAndSet(false, true)) {
      // A short job may end before the periodic registration.
      DaemonThreads.start("journal", this::register);
    }
    return key;
  }

  Transaction begin(String key) {
    return transactions.begin(key);
  }

  EarlyHold holdEarly(String key, Outgoing message) {
    return EarlyHold.start(begin(key), message, earlyHolds, wire.clock());
  }

  /** Adds messages, and waits until all messages of the transaction are held durably. */
  void hold(Transaction transaction, List<Outgoing> messages) {
    transaction.sendAll(messages);
    cleaner.onHeld(transaction.key());
  }

  /** Sends a decision. An unknown outcome is first read from the journal on another thread. */
  void decide(Transaction transaction, Outcome outcome) {
    if (outcome != Outcome.UNKNOWN) {
      send(transaction, outcome);
    } else if (lookups.tryAcquire()) {
      DaemonThreads.start(
          "journal",
          () -> {
            try {
              send(transaction, journals.outcome(transaction.key()));
            } finally {
              lookups.release();
            }
          });
    }
  }

  private void send(Transaction transaction, Outcome outcome) {
    if (outcome == Outcome.COMMIT) {
      LastDecision.set(
          transaction.commitDeferred().thenRun(() -> cleaner.onFinished(transaction.key())));
    } else if (outcome == Outcome.ROLLBACK) {
      Future<?> unused = transaction.rollbackAsync();
      cleaner.onFinished(transaction.key());
    }
  }

  private Optional<Set<String>> undecidedKeys(String prefix) {
    try {
      return Optional.of(transactions.undecidedKeys(prefix));
    } catch (ClientException e) {
      log.debug("The journal rows of other instances are kept until all brokers respond", e);
      return Optional.empty();
    }
  }
}
