package io.escrowmq.broker.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.broker.runtime.AppendWaiters;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.stream.coordinator.TaskAssignment;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.List;
import java.util.Optional;

/**
 * Parks the applications that write to topics, after a rewind of the store. Their repeated results
 * depend on timing and on the order of resent inputs, so they cannot have the ids of the lost
 * results, and no inbox would drop them. Thread-safe; blocks.
 */
public final class RestoredTaskParker {
  /** Only a commit that was in flight can come between a read and the write. */
  private static final int MAX_ATTEMPTS = 20;

  private final StreamTables tables;
  private final ApplicationRegistry registry;
  private final AppendWaiters<WaitingFetch> fetchWaiters;

  /** A store goes back only before an opening, so later applications have no restored state. */
  private final List<String> namesAtOpening;

  RestoredTaskParker(
      StreamTables tables, ApplicationRegistry registry, AppendWaiters<WaitingFetch> fetchWaiters) {
    this.tables = tables;
    this.registry = registry;
    this.fetchWaiters = fetchWaiters;
    this.namesAtOpening = registry.all().stream().map(ApplicationState::name).toList();
  }

  /** Returns the reason for which an application is parked, with the remedy. */
  public static String causeFor(String application) {
    return ("The store went back in time. The application would write the results of the lost"
            + " period again under new ids, which inboxes do not drop. Make sure that their"
            + " receivers do not book them twice, then run './mq streams resume %s'")
        .formatted(application);
  }

  /** Does not block. */
  public boolean isApplication(String name) {
    return registry.find(name).isPresent();
  }

  /** Parks and fences every task of the applications that have output topics. Idempotent. */
  public void parkWriters(long nowMs) {
    registry.all().stream()
        .filter(it -> namesAtOpening.contains(it.name()))
        .filter(it -> !it.row().plan().outputs().isEmpty())
        .forEach(it -> park(it, nowMs));
  }

  /** Returns the applications that {@link #parkWriters} has parked. Does not block. */
  public List<String> parked() {
    return registry.all().stream()
        .filter(it ->
            it.tasks().stream()
                .flatMap(task -> task.stop().stream())
                .anyMatch(TaskRow.Stop::isAtStoreRewind))
        .map(ApplicationState::name)
        .toList();
  }

  private void park(ApplicationState application, long nowMs) {
    var stop =
        new TaskRow.Stop("output", TaskRow.Stop.STORE_REWIND, causeFor(application.name()), nowMs);
    application.changeLock.lock();
    try {
      if (!application.row().resetting()) {
        tables.tasks(application.name()).forEach(task -> park(application, task.name(), stop));
      }
    } finally {
      application.changeLock.unlock();
      application.assign(TaskAssignment::incrementRevision);
      fetchWaiters.wake(fetch -> fetch.application().equals(application.name()));
    }
  }

  private void park(ApplicationState application, TaskName name, TaskRow.Stop stop) {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      StreamTables.TaskRows stored = tables.tasks(application.name(), List.of(name));
      TaskRow row = requireNonNull(stored.rows().get(name));
      // Another stop is replaced, because an operator may have resumed it in the lost period.
      if (row.stop().filter(TaskRow.Stop::isAtStoreRewind).isPresent()) {
        return;
      }
      // An owner from before the opening is fenced by its unchanged epoch.
      long epoch = application.hasEarlierOwner(row) ? row.epoch() : row.epoch() + 1;
      TaskRow parked =
          new TaskRow(
              name,
              epoch,
              row.commit(),
              row.progress(),
              row.counts(),
              row.size(),
              Optional.of(stop),
              row.skip());
      WriteBatch batch =
          WriteBatch.builder().addAll(stored.replacing(application.name(), parked)).build();
      if (StoreWrites.atomic(tables.storage(), batch, () -> application.stored(parked)).applied()) {
        return;
      }
    }
    throw new BrokerException(
        ErrorCode.OVERLOADED,
        "task " + name + " of " + application.name() + " was changed while it was being parked",
        "The broker tries again.");
  }
}
