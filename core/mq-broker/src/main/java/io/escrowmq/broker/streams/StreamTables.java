package io.escrowmq.broker.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads and writes the tables of stream applications ({@code docs/internals/formats/streams.md}).
 * Blocks.
 */
public final class StreamTables {
  static final String APPLICATIONS = "stream-applications";
  static final String TASKS = "stream-tasks";
  static final String STATE = WriteBatch.STATE_TABLE;

  private final Storage storage;

  StreamTables(Storage storage) {
    this.storage = storage;
  }

  Storage storage() {
    return storage;
  }

  /**
   * Task rows as they were read.
   *
   * @param unchanged for each requested task, a precondition that holds only while its row is
   *     unchanged, or still absent
   */
  record TaskRows(Map<TaskName, TaskRow> rows, Map<TaskName, Mutation> unchanged) {
    /** Returns the mutations that write a row unless it has changed since it was read. */
    List<Mutation> replacing(String application, TaskRow row) {
      return List.of(requireNonNull(unchanged.get(row.name())), put(application, row));
    }
  }

  List<ApplicationRow> applications() {
    return TableScan.all(storage.tables(), APPLICATIONS).stream()
        .map(row -> ApplicationRow.of(row.value().toArray()))
        .toList();
  }

  /**
   * Returns all topics that an application has read; empty if the store has no such application.
   */
  public static List<String> inputsOf(Storage storage, String application) {
    return application.isEmpty()
        ? List.of()
        : storage
            .tables()
            .get(APPLICATIONS, Bytes.utf8(application))
            .map(row -> ApplicationRow.of(row.value().toArray()).everyInput())
            .orElse(List.of());
  }

  static Mutation put(ApplicationRow row) {
    return new Mutation.Put(APPLICATIONS, Bytes.utf8(row.name()), Bytes.wrap(row.bytes()));
  }

  static Mutation put(String application, TaskRow row) {
    return new Mutation.Put(TASKS, taskKey(application, row.name()), Bytes.wrap(row.bytes()));
  }

  /**
   * Returns all task rows of an application, including those for topics that it no longer reads.
   */
  List<TaskRow> tasks(String application) {
    return TableScan.all(storage.tables(), TASKS, prefix(application)).stream()
        .map(row -> TaskRow.of(row.value().toArray()))
        .toList();
  }

  TaskRows tasks(String application, List<TaskName> names) {
    List<Bytes> keys = names.stream().map(name -> taskKey(application, name)).toList();
    Map<Bytes, TableRow> found = storage.tables().getAll(TASKS, keys);
    TaskRows read = new TaskRows(new HashMap<>(), new HashMap<>());
    for (int i = 0; i < keys.size(); i++) {
      TableRow row = found.get(keys.get(i));
      long version = row == null ? Mutation.Require.ABSENT : row.version();
      read.unchanged().put(names.get(i), new Mutation.Require(TASKS, keys.get(i), version));
      if (row != null) {
        read.rows().put(names.get(i), TaskRow.of(row.value().toArray()));
      }
    }
    return read;
  }

  /** Deletes all rows of an application from a table, one page at a time. */
  void deleteAll(String table, String application) {
    StoreWrites.deleteRows(
        storage,
        table,
        TableScan.rows(storage.tables(), table, prefix(application), Optional.empty(), 512));
  }

  static Bytes prefix(String application) {
    return Bytes.utf8(application + "/");
  }

  static Bytes taskKey(String application, TaskName task) {
    return Bytes.utf8(application + "/" + task);
  }

  /**
   * Returns the key of a state row: the application's prefix, followed by the key that the instance
   * uses.
   */
  static Bytes stateKey(byte[] prefix, byte[] key) {
    byte[] whole = Arrays.copyOf(prefix, prefix.length + key.length);
    System.arraycopy(key, 0, whole, prefix.length, key.length);
    return Bytes.wrap(whole);
  }
}
