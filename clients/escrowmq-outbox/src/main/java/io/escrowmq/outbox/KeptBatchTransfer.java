package io.escrowmq.outbox;

import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Compared;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Comparison;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Lease;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Loss;
import io.escrowmq.light.internal.outbox.OutboxBrokers.LossKind;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Reconciliation;
import io.escrowmq.light.internal.outbox.OutboxBrokers.SentBatch;
import io.escrowmq.outbox.OutboxOwnership.Claim;
import io.escrowmq.outbox.SentBatchLog.LastBatch;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Offers the kept batches to the cluster that a table has passed to, before any row is sent. A
 * batch that no broker of that cluster has returns to the outbox, so the brokers' names and number
 * do not matter. The next epoch repeats an interrupted transfer. Not thread-safe.
 */
final class KeptBatchTransfer {
  private static final Logger log = LoggerFactory.getLogger(KeptBatchTransfer.class);

  private final OutboxBrokers brokers;
  private final OutboxOwnership ownership;
  private final BrokerBindings bindings;
  private final KeptBatchStore kept;
  private final Function<String, SentBatchLog> sentLogs;
  private final RelayLease lease;
  private final RelayContext context;

  /** The brokers of the new cluster, each with the sequence of its claim. */
  private final NavigableMap<String, Long> sequences = new TreeMap<>();

  /** The former brokers whose batches remain to be compared. */
  private final Queue<String> uncompared = new ArrayDeque<>();

  /** For each former broker, the lowest number of a batch that the new cluster lacks. */
  private final NavigableMap<String, Long> firstLostNumbers = new TreeMap<>();

  private final Map<LossKind, Loss> losses = new TreeMap<>();
  private Set<String> formerBrokers = Set.of();
  private String formerOrigin = "";
  private CompletableFuture<?> awaited;
  private Step next;
  private boolean finished;

  private interface Step {
    void run() throws SQLException;
  }

  /**
   * Creates a transfer that has not begun.
   *
   * @param sameAddress whether the new cluster has the former one's address
   */
  KeptBatchTransfer(
      OutboxBrokers brokers,
      OutboxOwnership ownership,
      BrokerBindings bindings,
      KeptBatchStore kept,
      Function<String, SentBatchLog> sentLogs,
      RelayLease lease,
      RelayContext context,
      boolean sameAddress) {
    this.brokers = brokers;
    this.ownership = ownership;
    this.bindings = bindings;
    this.kept = kept;
    this.sentLogs = sentLogs;
    this.lease = lease;
    this.context = context;
    CompletableFuture<List<String>> listed = context.signalling(brokers.brokers());
    this.awaited = listed;
    this.next = () -> begin(listed.join(), sameAddress);
  }

  /**
   * Does a bounded amount of work, and returns whether the transfer has finished.
   *
   * @throws java.util.concurrent.CompletionException if a broker has failed
   */
  boolean advance() throws SQLException {
    if (awaited.isDone()) {
      next.run();
    }
    return finished;
  }

  private void after(List<? extends CompletableFuture<?>> requests, Step step) {
    awaited =
        context.signalling(CompletableFuture.allOf(requests.toArray(CompletableFuture<?>[]::new)));
    next = step;
  }

  private void begin(List<String> listed, boolean sameAddress) throws SQLException {
    if (listed.isEmpty()) {
      throw new SQLException("the name servers list no broker");
    }
    formerBrokers = bindings.formerBrokers();
    // The same brokers with empty stores are reconciled as after a restore.
    if (sameAddress && formerBrokers.equals(Set.copyOf(listed))) {
      finish();
      return;
    }
    formerOrigin = bindings.beginMove();
    uncompared.addAll(bindings.brokersWithBatches());
    Lease claimed = lease.atOrigin();
    Map<String, CompletableFuture<Claim>> claims = new TreeMap<>();
    listed.forEach(broker -> claims.put(broker, ownership.claim(broker, claimed)));
    after(List.copyOf(claims.values()), () -> onClaimed(claimed, claims));
  }

  private void onClaimed(Lease claimed, Map<String, CompletableFuture<Claim>> claims)
      throws SQLException {
    for (Map.Entry<String, CompletableFuture<Claim>> entry : claims.entrySet()) {
      Claim claim = entry.getValue().join();
      if (!claim.position().isHeldBy(claimed) || !ownership.isOfOwner(claim)) {
        lease.observeEpoch(claim.position().epoch());
        throw superseded();
      }
      sequences.put(entry.getKey(), claim.position().sequence());
    }
    compareNextBroker();
  }

  private void compareNextBroker() throws SQLException {
    String former = uncompared.poll();
    if (former == null) {
      report();
      return;
    }
    List<KeptBatch> page = kept.read(former, Long.MAX_VALUE, ClaimReconciler.MAX_COMPARED_BATCHES);
    LastBatch recorded = sentLogs.apply(former).readLast();
    compare(
        former,
        new LostBatchSearch(formerOrigin, recorded, LastBatch.NONE, page.stream().findFirst()),
        page);
  }

  private void compare(String former, LostBatchSearch search, List<KeptBatch> page)
      throws SQLException {
    List<SentBatch> batches = search.batchesOf(page);
    List<CompletableFuture<Comparison>> answers = new ArrayList<>();
    for (String broker : sequences.keySet()) {
      if (mayHaveBatchesOf(former, broker)) {
        answers.add(request(broker, batches, List.of()));
      }
    }
    after(
        answers,
        () -> {
          if (search.accept(page, lostEverywhere(batches, answers))) {
            onSearched(former, search);
          } else {
            compare(
                former,
                search,
                kept.read(former, search.firstLostNumber(), ClaimReconciler.MAX_COMPARED_BATCHES));
          }
        });
  }

  /**
   * Brokers count the sequences of a source separately, and take a sequence whose record has
   * expired for stored. So one former broker must not answer for another.
   */
  private boolean mayHaveBatchesOf(String former, String broker) {
    return broker.equals(former)
        || !formerBrokers.contains(broker)
        || BrokerBindings.isSetAside(former);
  }

  private CompletableFuture<Comparison> request(
      String broker, List<SentBatch> batches, List<Loss> found) throws SQLException {
    long sequence = sequences.getOrDefault(broker, 0L);
    return brokers.reconcile(
        broker,
        lease.atOrigin(),
        new Reconciliation(sequence, lease.origin(), kept.keepMs(), batches, found));
  }

  private static Set<SentBatch> lostEverywhere(
      List<SentBatch> batches, List<CompletableFuture<Comparison>> answers) throws SQLException {
    Set<SentBatch> lost = new HashSet<>(batches);
    for (CompletableFuture<Comparison> answer : answers) {
      List<Boolean> lacks = compared(answer).lost();
      for (int index = 0; index < batches.size(); index++) {
        if (!lacks.get(index)) {
          lost.remove(batches.get(index));
        }
      }
    }
    return lost;
  }

  /** Every server that has a cluster id compares batches. */
  private static Compared compared(CompletableFuture<Comparison> answer) throws SQLException {
    if (answer.join() instanceof Compared compared) {
      return compared;
    }
    throw superseded();
  }

  private static SQLException superseded() {
    return new SQLException("the brokers have changed; the relay offers the kept batches again");
  }

  private void onSearched(String former, LostBatchSearch search) throws SQLException {
    if (search.lostMessages() > 0) {
      firstLostNumbers.put(former, search.firstLostNumber());
    }
    LastBatch none = new LastBatch(new SentBatch(lease.origin(), 0, 0), 0, 0);
    for (Loss loss : search.brokerLosses(none, true, context.wallClockMs())) {
      losses.merge(loss.kind(), loss, KeptBatchTransfer::sum);
    }
    compareNextBroker();
  }

  private static Loss sum(Loss first, Loss second) {
    return new Loss(
        first.kind(),
        first.source(),
        first.sequence(),
        Math.min(first.fromMs(), second.fromMs()),
        Math.max(first.toMs(), second.toMs()),
        first.messages() + second.messages());
  }

  /** The losses are reported before their evidence changes. */
  private void report() throws SQLException {
    CompletableFuture<Comparison> answer =
        request(sequences.firstKey(), List.of(), List.copyOf(losses.values()));
    after(
        List.of(answer),
        () -> {
          compared(answer);
          Loss replayed = losses.get(LossKind.BROKER_REPLAYED);
          if (replayed != null) {
            log.warn(
                "outbox {}: the new cluster lacks {} kept messages, which the relay sends again",
                context.name(),
                replayed.messages());
          }
          bindings.forgetLastBatches();
          requeueNext(Long.MAX_VALUE);
        });
  }

  /** The newest batch returns first, so the remaining batches of a broker have no gap. */
  private void requeueNext(long belowNumber) throws SQLException {
    Map.Entry<String, Long> former = firstLostNumbers.firstEntry();
    if (former == null) {
      bindings.clear(BrokerBindings.COPIED_BATCHES);
      finish();
      return;
    }
    List<KeptBatch> newest = kept.read(former.getKey(), belowNumber, 1);
    if (newest.isEmpty() || newest.get(0).number() < former.getValue()) {
      firstLostNumbers.remove(former.getKey());
      after(List.of(), () -> requeueNext(Long.MAX_VALUE));
    } else {
      kept.requeue(former.getKey(), newest.get(0));
      after(List.of(), () -> requeueNext(newest.get(0).number()));
    }
  }

  private void finish() throws SQLException {
    ownership.recordCluster();
    finished = true;
  }
}
