package io.escrowmq.broker.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.StateSize;
import io.escrowmq.stream.coordinator.StoreDeletion;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.tx.DecisionLoop;
import io.escrowmq.tx.DecisionLoop.Step;
import java.util.List;
import java.util.Optional;

/**
 * Deletes the state stores that an application's row marks for deletion; see {@link StoreDeletion}.
 * Blocks.
 */
final class StateStoreDeleter {

  private static final int PAGE_ROWS = 256;

  /**
   * The maximum number of attempts of a write that conflicts with commits. A task's former owner
   * can apply commits only until the first successful write has fenced that owner.
   */
  private static final int MAX_ATTEMPTS = 20;

  private final StreamTables tables;
  private final ApplicationState application;

  StateStoreDeleter(StreamTables tables, ApplicationState application) {
    this.tables = tables;
    this.application = application;
  }

  /** Does nothing unless a store is marked. Continues a deletion that was interrupted. */
  void run() {
    if (!StoreDeletion.isPending(application.row()) || application.row().resetting()) {
      return;
    }
    application.changeLock.lock();
    try {
      tables.tasks(application.name()).stream()
          .map(TaskRow::name)
          .filter(TaskName::isPartition)
          .forEach(this::deleteIn);
      ApplicationRow completed = StoreDeletion.completed(application.row());
      StoreWrites.atomic(
          tables.storage(),
          WriteBatch.of(StreamTables.put(completed)),
          () -> application.stored(completed));
    } finally {
      application.changeLock.unlock();
    }
  }

  private void deleteIn(TaskName partition) {
    // Deleting no rows still rewrites the task row. That fences the task's owner, so that the state
    // rows do not change during the scan.
    delete(partition, List.of());
    byte[] applicationPrefix = StreamTables.prefix(application.name()).toArray();
    for (byte[] prefix : StoreDeletion.prefixes(application.row(), partition.number())) {
      TableScan.pages(
              tables.storage().tables(),
              StreamTables.STATE,
              StreamTables.stateKey(applicationPrefix, prefix),
              Optional.empty(),
              PAGE_ROWS)
          .flatMap(page -> StoreWrites.splitByDeletedBytes(page, it -> it.value().size()).stream())
          .forEach(rows -> delete(partition, rows));
    }
  }

  /** Deletes rows and reduces the partition's state size in one batch. */
  private void delete(TaskName partition, List<TableRow> rows) {
    int prefixBytes = StreamTables.prefix(application.name()).size();
    StateSize size =
        new StateSize(
            rows.size(),
            rows.stream().mapToLong(it -> it.key().size() - prefixBytes + it.value().size()).sum());
    TaskRow _ =
        DecisionLoop.runBlocking(
            batch -> StoreWrites.atomic(tables.storage(), batch),
            () -> tables.tasks(application.name(), List.of(partition)),
            (stored, _) -> {
              TaskRow next =
                  StoreDeletion.afterDeleting(
                      application.row(), requireNonNull(stored.rows().get(partition)), size);
              WriteBatch.Builder batch =
                  WriteBatch.builder().addAll(stored.replacing(application.name(), next));
              rows.forEach(it -> batch.add(new Mutation.Delete(StreamTables.STATE, it.key())));
              return new Step.Write<TaskRow>(
                  batch.build(),
                  receipt -> {
                    if (!receipt.applied()) {
                      return new Step.Retry<>(MAX_ATTEMPTS, StreamEngine::busy);
                    }
                    application.stored(next);
                    return new Step.Complete<>(next);
                  });
            });
  }
}
