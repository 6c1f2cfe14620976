package io.escrowmq.device.topics.rows;

import io.escrowmq.spi.protocol.devices.DeviceRows;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes rows in the order in which they changed, one batch at a time; changes made during a write
 * share the next batch. A failed batch is retried until it succeeds. The writer buffers at most one
 * pending and one in-flight value per row. Confined to one thread.
 */
public final class SessionWriter {

  private static final Logger LOG = LoggerFactory.getLogger(SessionWriter.class);
  private static final int MAX_BATCH_ROWS = 2_000;
  private static final int MAX_BATCH_BYTES = 4 << 20;
  private static final int PAGE = 100;
  private static final long RETRY_BACKOFF_MS = 200;

  private final DeviceRows rows;
  private final Executor owner;
  private WriteRound next = new WriteRound();
  private @Nullable WriteRound writing;
  private @Nullable String failure;

  private record Row(String table, Bytes key) {}

  /**
   * A group of rows that is written before any later change, and the tasks that wait for the write.
   */
  private static final class WriteRound {
    private final Map<Row, Optional<Bytes>> values = new LinkedHashMap<>();
    private final List<Runnable> waiting = new ArrayList<>();
  }

  /**
   * Creates an empty writer.
   *
   * @param owner runs a task asynchronously on the writer's thread
   */
  public SessionWriter(DeviceRows rows, Executor owner) {
    this.rows = rows;
    this.owner = owner;
  }

  /** Sets a row. */
  public void put(DeviceTable table, Bytes key, Bytes value) {
    put(new Mutation.Put(table.table(), key, value));
  }

  /** Sets a row of any table. */
  public void put(Mutation.Put row) {
    next.values.put(new Row(row.table(), row.key()), Optional.of(row.value()));
  }

  /** Removes a row. */
  public void delete(DeviceTable table, Bytes key) {
    next.values.put(new Row(table.table(), key), Optional.empty());
  }

  /** Runs a task once all changes made before the next {@link #flush} are durable. */
  public void whenDurable(Runnable task) {
    next.waiting.add(task);
  }

  /** Returns the value of a row, including changes that are not written yet. Blocks. */
  public Optional<Bytes> get(DeviceTable table, Bytes key) {
    Row row = new Row(table.table(), key);
    Optional<Bytes> waiting = next.values.get(row);
    if (waiting == null && writing != null) {
      waiting = writing.values.get(row);
    }
    return waiting != null ? waiting : rows.get(row.table(), key).map(TableRow::value);
  }

  /**
   * Returns the value of a row in the store, ignoring buffered changes. Usable on any thread;
   * blocks.
   */
  Optional<Bytes> getWritten(DeviceTable table, Bytes key) {
    return rows.get(table.table(), key).map(TableRow::value);
  }

  /** Scans the stored rows whose keys have the given prefix, ignoring buffered changes. Blocks. */
  public void scan(DeviceTable table, Bytes prefix, Consumer<TableRow> each) {
    List<TableRow> page = rows.scan(table.table(), prefix, Optional.empty(), PAGE);
    page.forEach(each);
    while (page.size() == PAGE) {
      page = rows.scan(table.table(), prefix, Optional.of(page.getLast().key()), PAGE);
      page.forEach(each);
    }
  }

  /** Returns whether no write is in flight, so that {@link #flush} may be called. */
  public boolean isIdle() {
    return writing == null;
  }

  /** Returns the error of the last batch, or empty if that batch succeeded. */
  public Optional<String> failure() {
    return Optional.ofNullable(failure);
  }

  /** Starts writing the pending changes. */
  public void flush() {
    if (next.values.isEmpty() && next.waiting.isEmpty()) {
      return;
    }
    WriteRound round = next;
    writing = round;
    next = new WriteRound();
    Deque<List<Mutation>> batches = batches(round);
    if (batches.isEmpty()) {
      owner.execute(() -> write(round, batches));
    } else {
      write(round, batches);
    }
  }

  /**
   * Returns the rank by which the changes of one flush are sorted, because a crash may interrupt a
   * flush between two batches. Snapshot parts are written before the session rows and deleted after
   * them, so that a row never refers to a missing part. Reader offsets go last, because they apply
   * to every session whose row does not override them.
   */
  private static int rankOf(Map.Entry<Row, Optional<Bytes>> change) {
    String table = change.getKey().table();
    if (table.equals(DeviceTable.SESSION_PARTS.table())) {
      return change.getValue().isPresent() ? 0 : 2;
    }
    return table.equals(DeviceTable.READERS.table()) ? 3 : 1;
  }

  /** Splits the changes of one flush into batches within the limits on rows and bytes. */
  private static Deque<List<Mutation>> batches(WriteRound round) {
    List<Map.Entry<Row, Optional<Bytes>>> ordered = new ArrayList<>(round.values.entrySet());
    ordered.sort(Comparator.comparingInt(SessionWriter::rankOf));
    Deque<List<Mutation>> batches = new ArrayDeque<>();
    long bytes = 0;
    for (Map.Entry<Row, Optional<Bytes>> entry : ordered) {
      if (batches.isEmpty()
          || batches.getLast().size() == MAX_BATCH_ROWS
          || bytes > MAX_BATCH_BYTES) {
        batches.add(new ArrayList<>());
        bytes = 0;
      }
      Row row = entry.getKey();
      bytes += row.key().size() + entry.getValue().map(Bytes::size).orElse(0);
      batches
          .getLast()
          .add(
              entry
                  .getValue()
                  .<Mutation>map(value -> new Mutation.Put(row.table(), row.key(), value))
                  .orElseGet(() -> new Mutation.Delete(row.table(), row.key())));
    }
    return batches;
  }

  private void write(WriteRound round, Deque<List<Mutation>> batches) {
    if (batches.isEmpty()) {
      writing = null;
      round.waiting.forEach(SessionWriter::run);
      return;
    }
    var _ =
        rows.write(batches.getFirst())
            .whenCompleteAsync((_, refusal) -> written(round, batches, refusal), owner);
  }

  private static void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      LOG.error(
          "A task that waited for device session rows failed; the remaining tasks continue", e);
    }
  }

  private void written(
      WriteRound round, Deque<List<Mutation>> batches, @Nullable Throwable refusal) {
    if (refusal == null) {
      if (failure != null) {
        LOG.info("Device sessions can be written again");
      }
      failure = null;
      batches.removeFirst();
      write(round, batches);
      return;
    }
    if (failure == null) {
      LOG.warn("Device sessions cannot be written: {}; retrying", refusal.getMessage());
    }
    failure = String.valueOf(refusal.getMessage());
    CompletableFuture.delayedExecutor(RETRY_BACKOFF_MS, TimeUnit.MILLISECONDS, owner)
        .execute(() -> write(round, batches));
  }
}
