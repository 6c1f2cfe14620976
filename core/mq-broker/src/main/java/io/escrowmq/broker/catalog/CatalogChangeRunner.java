package io.escrowmq.broker.catalog;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs a change on shard 0: collects the edits, has the shards check those that depend on messages,
 * commits, and waits for the shards. Blocking and thread-safe.
 */
final class CatalogChangeRunner {
  private static final Duration POLL = Duration.ofMillis(10);
  private static final Duration START_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(4);
  private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(3);

  /** The wait for a shard without a known server, which may have just started. */
  private static final Duration UNSERVED_TIMEOUT = Duration.ofMillis(2 * ClusterCatalog.POLL_MS);

  private final CatalogWorker worker;
  private final CatalogOwner owner;
  private final ShardReader shards;
  private final CatalogTables tables;
  private final StoredAuditLog audit;
  private final TimeSource time;

  private static final class StartedChange {

    private final CatalogDraft draft;
    private final CatalogImage written;

    StartedChange(CatalogDraft draft, CatalogImage written) {
      this.draft = draft;
      this.written = written;
    }
  }

  CatalogChangeRunner(
      CatalogWorker worker,
      CatalogOwner owner,
      ShardReader shards,
      CatalogTables tables,
      StoredAuditLog audit,
      TimeSource time) {
    this.worker = worker;
    this.owner = owner;
    this.shards = shards;
    this.tables = tables;
    this.audit = audit;
    this.time = time;
  }

  CatalogResult run(Consumer<CatalogDraft> edits) {
    List<StartedChange> started = new ArrayList<>();
    if (!await(START_TIMEOUT, () -> tryStart(edits).map(started::add).isPresent())) {
      throw new BrokerException(
          ErrorCode.OVERLOADED,
          "nothing was changed, because other changes of the catalog are under way",
          "Repeat the request.");
    }
    CatalogDraft draft = started.getFirst().draft;
    CatalogImage written = started.getFirst().written;
    if (!written.head().checks().isEmpty()) {
      written = commitChecked(draft, written);
    }
    boolean applied = draft.guard().allowsChange();
    return new CatalogResult(
        applied, written.version(), awaitShards(written), draft.guard().effects(applied));
  }

  /** Writes the change, or its checks if it needs any. */
  private Optional<StartedChange> tryStart(Consumer<CatalogDraft> edits) {
    synchronized (worker) {
      worker.step();
      if (owner.isChecking()) {
        return Optional.empty();
      }
      CatalogDraft draft = new CatalogDraft(owner, tables);
      edits.accept(draft);
      List<TopicCheck> checks = draft.guard().checks();
      if (!checks.isEmpty()) {
        owner.commit(List.of(), checks, List.of());
        owner.setChecking(true);
      } else if (!draft.changedEntries().isEmpty()) {
        owner.commit(draft.changedEntries(), List.of(), draft.records(audit));
      }
      return Optional.of(new StartedChange(draft, owner.image()));
    }
  }

  private CatalogImage commitChecked(CatalogDraft draft, CatalogImage asked) {
    CatalogImage committed;
    try {
      collectAnswers(draft, asked);
      boolean allowed = draft.guard().allowsChange();
      synchronized (worker) {
        owner.commit(
            allowed ? draft.changedEntries() : List.of(),
            List.of(),
            allowed ? draft.records(audit) : List.of());
        committed = owner.image();
      }
    } catch (RuntimeException | Error e) {
      // The owner's next step withdraws the checks, and the shards open their queues.
      List<Integer> _ = awaitShards(endChecks());
      throw e;
    }
    endChecks();
    return committed;
  }

  private CatalogImage endChecks() {
    synchronized (worker) {
      owner.setChecking(false);
      worker.tryStep();
      return owner.image();
    }
  }

  private void collectAnswers(CatalogDraft draft, CatalogImage asked) {
    worker.step();
    Set<Integer> silent =
        asked.head().checks().stream()
            .map(TopicCheck::shard)
            .collect(Collectors.toCollection(TreeSet::new));
    Predicate<Integer> answers =
        shard -> {
          Optional<ShardStatus> status =
              shards.status(shard, asked).filter(it -> it.appliedVersion() == asked.version());
          status.ifPresent(it -> it.answers().forEach(one -> draft.guard().accept(shard, one)));
          return status.isPresent();
        };
    boolean _ = await(CHECK_TIMEOUT, () -> removeInOrder(silent, _ -> true, answers));
    silent.removeIf(answers);
    if (!silent.isEmpty()) {
      throw new BrokerException(
          ErrorCode.NOT_SERVING,
          "nothing was changed: the change affects queues of the shards "
              + silent
              + ", which did not answer",
          "Repeat the request when './mq cluster status' shows all brokers as served.");
    }
  }

  /** Returns the shards that have not applied the version in time. */
  private List<Integer> awaitShards(CatalogImage written) {
    worker.tryStep();
    if (shards.peers().hasServerWithoutShard()) {
      // Such a server has no table in which to confirm a version.
      time.sleep(Duration.ofMillis(ClusterCatalog.POLL_MS * 3 / 2));
    }
    Set<Integer> known = new TreeSet<>();
    Set<Integer> pending = new TreeSet<>();
    Supplier<Set<Integer>> withNewShards =
        () -> {
          // A shard that is added meanwhile can start from an older replica of the catalog.
          int count = Math.max(written.head().shards(), shards.peers().count());
          IntStream.range(0, count).filter(known::add).forEach(pending::add);
          return pending;
        };
    Predicate<Integer> applied =
        shard ->
            shards
                .status(shard, written)
                .filter(it -> it.appliedVersion() >= written.version())
                .isPresent();
    boolean _ =
        await(UNSERVED_TIMEOUT, () -> removeInOrder(withNewShards.get(), _ -> true, applied))
            || await(
                APPLY_TIMEOUT,
                () -> removeInOrder(withNewShards.get(), shards.peers()::isServed, applied));
    pending.removeIf(applied);
    return List.copyOf(pending);
  }

  /**
   * Removes the awaited shards that are done, and returns whether all of them are. Stops at the
   * first one that is not, so a wait costs one read for each shard, and one for each poll.
   */
  private static boolean removeInOrder(
      Set<Integer> pending, Predicate<Integer> awaited, Predicate<Integer> done) {
    for (int shard : pending.stream().filter(awaited).toList()) {
      if (!done.test(shard)) {
        return false;
      }
      pending.remove(shard);
    }
    return true;
  }

  /**
   * Polls a condition. The number of polls is bounded too, because a test's clock can stand still.
   */
  boolean await(Duration timeout, BooleanSupplier condition) {
    long start = time.nanos();
    for (long polls = timeout.dividedBy(POLL); !condition.getAsBoolean(); polls--) {
      if (polls == 0 || time.nanos() - start > timeout.toNanos() || !time.sleep(POLL)) {
        return false;
      }
    }
    return true;
  }
}
