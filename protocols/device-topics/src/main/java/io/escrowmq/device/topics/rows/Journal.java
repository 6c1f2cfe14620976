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
 * Writes rows in the order in which they changed, one batch at a time: what changes meanwhile
 * shares the next one. A batch that fails is written again until it succeeds. It holds one value
 * for each row that is waiting, and one for each that is on its way. For one thread.
 */
public final class Journal {

  private static final Logger LOG = LoggerFactory.getLogger(Journal.class);
  private static final int MOST_ROWS = 2_000;
  private static final int MOST_BYTES = 4 << 20;
  private static final int PAGE = 100;
  private static final long PAUSE_MS = 200;

  private final DeviceRows rows;
  private final Executor owner;
  private Round next = new Round();
  private @Nullable Round writing;
  private @Nullable String failure;

  private record Row(String table, Bytes key) {}

  /** Rows that are written before any that change later, and who waits for them. */
  private static final class Round {
    private final Map<Row, Optional<Bytes>> values = new LinkedHashMap<>();
    private final List<Runnable> waiting = new ArrayList<>();
  }

  /**
   * Has nothing to write.
   *
   * @param owner runs a task on the journal's thread, later
   */
  public Journal(DeviceRows rows, Executor owner) {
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

  /** Runs a task once all that has changed before the next {@link #flush} is durable. */
  public void then(Runnable task) {
    next.waiting.add(task);
  }

  /** A row as it is when everything is written. Blocks. */
  public Optional<Bytes> get(DeviceTable table, Bytes key) {
    Row row = new Row(table.table(), key);
    Optional<Bytes> waiting = next.values.get(row);
    if (waiting == null && writing != null) {
      waiting = writing.values.get(row);
    }
    return waiting != null ? waiting : rows.get(row.table(), key).map(TableRow::value);
  }

  /** Goes through the rows that are written and whose keys begin so. Blocks. */
  public void scan(DeviceTable table, Bytes prefix, Consumer<TableRow> each) {
    List<TableRow> page = rows.scan(table.table(), prefix, Optional.empty(), PAGE);
    page.forEach(each);
    while (page.size() == PAGE) {
      page = rows.scan(table.table(), prefix, Optional.of(page.getLast().key()), PAGE);
      page.forEach(each);
    }
  }

  /** Whether nothing is on its way, so that {@link #flush} may be called. */
  public boolean isIdle() {
    return writing == null;
  }

  /** Why the last batch failed; empty if it did not. */
  public Optional<String> failure() {
    return Optional.ofNullable(failure);
  }

  /** Begins to write what has changed. */
  public void flush() {
    if (next.values.isEmpty() && next.waiting.isEmpty()) {
      return;
    }
    Round round = next;
    writing = round;
    next = new Round();
    Deque<List<Mutation>> batches = batches(round);
    if (batches.isEmpty()) {
      owner.execute(() -> write(round, batches));
    } else {
      write(round, batches);
    }
  }

  /** Readers last: their offsets speak for every session whose row does not contradict them. */
  private static Deque<List<Mutation>> batches(Round round) {
    List<Map.Entry<Row, Optional<Bytes>>> ordered = new ArrayList<>(round.values.entrySet());
    ordered.sort(
        Comparator.comparing(it -> it.getKey().table().equals(DeviceTable.READERS.table())));
    Deque<List<Mutation>> batches = new ArrayDeque<>();
    long bytes = 0;
    for (Map.Entry<Row, Optional<Bytes>> entry : ordered) {
      if (batches.isEmpty() || batches.getLast().size() == MOST_ROWS || bytes > MOST_BYTES) {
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

  private void write(Round round, Deque<List<Mutation>> batches) {
    if (batches.isEmpty()) {
      writing = null;
      round.waiting.forEach(Journal::run);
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
      LOG.error("Something that waited for the rows of devices failed; the others go on", e);
    }
  }

  private void written(Round round, Deque<List<Mutation>> batches, @Nullable Throwable refusal) {
    if (refusal == null) {
      if (failure != null) {
        LOG.info("The sessions of devices are written again");
      }
      failure = null;
      batches.removeFirst();
      write(round, batches);
      return;
    }
    if (failure == null) {
      LOG.warn("The sessions of devices cannot be written: {}; trying again", refusal.getMessage());
    }
    failure = String.valueOf(refusal.getMessage());
    CompletableFuture.delayedExecutor(PAUSE_MS, TimeUnit.MILLISECONDS, owner)
        .execute(() -> write(round, batches));
  }
}
