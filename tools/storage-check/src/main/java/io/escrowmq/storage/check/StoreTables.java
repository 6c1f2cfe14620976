package io.escrowmq.storage.check;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.copy.CopyMark;
import io.escrowmq.storage.jdbc.JdbcStorageProvider;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import io.escrowmq.tx.ServerSecret;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jdbi.v3.core.Handle;

/**
 * The engine's tables in the checked schema. The engine creates them, as it does for a server. They
 * are then emptied for each test instead of being created again, because a distributed database
 * takes seconds to create a table.
 *
 * <p>A server could be started on the schema by mistake. While a test has the store open, that
 * server is kept out, because the engine allows one owner per store. Between tests, the store has a
 * {@link CopyMark}, a row that makes every server refuse to open the store. A server that gets in
 * anyway writes its {@link ServerSecret}; the check then deletes nothing more. Thread-safe.
 */
final class StoreTables {

  /** The engine's tables that record the schema version, in the order in which they are dropped. */
  private static final List<String> VERSIONS = List.of("mq_flyway_history", "mq_schema");

  private static final Pattern CREATE =
      Pattern.compile(
          "create (?:or replace )?(table|view) (?:if not exists )?(\\w+)\\s+(?:\\(|as)");
  private static final Pattern INSERT = Pattern.compile("insert (?:ignore )?into (\\w+)");

  private final CheckedSchema schema;
  private final CheckSqlSession session;
  private final SchemaClaim claim;
  private final List<String> views = new ArrayList<>();
  private final List<String> contents = new ArrayList<>();
  private final List<String> firstRows = new ArrayList<>();
  private volatile List<TableRow> mark = List.of();
  private Set<String> tablesAtCreation = Set.of();
  private boolean removed;

  StoreTables(CheckedSchema schema, SchemaClaim claim) {
    this.schema = schema;
    this.session = schema.database();
    this.claim = claim;
    for (String statement :
        SchemaManager.script(session.dialect()).replaceAll("--.*", "").split(";", -1)) {
      Matcher create = CREATE.matcher(statement.strip());
      Matcher insert = INSERT.matcher(statement.strip());
      if (create.lookingAt() && !VERSIONS.contains(create.group(2))) {
        (create.group(1).equals("view") ? views : contents).add(create.group(2));
      } else if (insert.lookingAt() && !VERSIONS.contains(insert.group(1))) {
        firstRows.add(statement.strip());
      }
    }
  }

  /**
   * Drops the tables, and opens the engine once so that it creates them again. Returns the failures
   * that a durable write survives, according to the engine.
   */
  synchronized Set<Mishap> make() {
    if (removed) {
      throw new CancellationException("the check has ended");
    }
    drop();
    StorageSettings settings =
        StorageSettings.defaults(Path.of("")).withOptions(session.target().forRates());
    Set<Mishap> survives;
    try (Storage storage = new JdbcStorageProvider().open(settings, StorageContext.system())) {
      CopyMark.set(
          storage,
          "the test data of a storage check",
          "Give the server a schema of its own: the check empties this one repeatedly.");
      mark = storage.tables().scan(CopyMark.TABLE, Bytes.EMPTY, Optional.empty(), 10);
      survives = storage.survives(Durability.DURABLE);
    } catch (StorageException e) {
      throw new CliException(
          ExitCode.FAILED, "the engine does not start: " + e.getMessage(), e.remedy(), e);
    }
    tablesAtCreation = withPartitions();
    return survives;
  }

  /** Resets the tables to their state before any store was opened. No store may be open. */
  synchronized void empty() {
    if (!withPartitions().equals(tablesAtCreation)) {
      // The engine has added or dropped partitions.
      Set<Mishap> _ = make();
    }
    claim.require();
    boolean _ =
        session.inTransaction(
            "empty the tables",
            handle -> {
              requireNoServer(handle);
              for (String table : contents) {
                handle.execute("delete from " + table);
              }
              for (String insert : firstRows) {
                handle.execute(insert);
              }
              return addMark(handle);
            });
  }

  private Set<String> withPartitions() {
    return schema.tables().stream()
        .filter(name -> contents.stream().anyMatch(name::startsWith))
        .collect(Collectors.toSet());
  }

  /** Adds the marker that keeps servers out. Called before the store is closed. */
  void keepServersOut() {
    boolean _ = session.inTransaction("mark the store", this::addMark);
  }

  /**
   * Inserts the marker that keeps servers out. Returns false without inserting if a test has left
   * its own marker, which has the same effect.
   */
  private boolean addMark(Handle handle) {
    if (has(handle, CopyMark.TABLE)) {
      return false;
    }
    for (TableRow row : mark) {
      handle.execute(
          "insert into mq_row (table_name, row_key, row_value, version) values (?, ?, ?, 0)",
          CopyMark.TABLE,
          row.key().toArray(),
          row.value().toArray());
    }
    return true;
  }

  /**
   * Removes the marker after the store was opened, because tests expect only their own data in the
   * store.
   */
  void removeMark() {
    // Version 0 identifies the check's own marker, because the engine never assigns that version to
    // a row.
    String delete = "delete from mq_row where table_name = ? and version = 0";
    int _ =
        session.run("remove the store's mark", handle -> handle.execute(delete, CopyMark.TABLE));
  }

  /** Whether a server has taken over this store. */
  boolean belongToServer() {
    return schema.tables().contains("mq_row")
        && session.run("read mq_row", handle -> has(handle, ServerSecret.TABLE));
  }

  private void requireNoServer(Handle handle) {
    if (has(handle, ServerSecret.TABLE)) {
      throw takenByServer();
    }
  }

  CliException takenByServer() {
    return new CliException(
        ExitCode.CONFLICT,
        "a server was started on " + schema + ", so the engine's tables there stay as they are",
        "They may hold test data. Move that server to a schema of its own, and give the next check"
            + " an empty one.");
  }

  private static boolean has(Handle handle, String table) {
    return handle
        .select("select count(*) > 0 from mq_row where table_name = ?", table)
        .mapTo(boolean.class)
        .one();
  }

  /**
   * Drops the tables, and prevents {@code make} from creating them again. Waits for a running
   * {@code make}.
   */
  synchronized void remove() {
    removed = true;
    drop();
  }

  /** Drops the existing tables by name, without cascading to objects that others built on them. */
  private void drop() {
    claim.require();
    if (belongToServer()) {
      throw takenByServer();
    }
    Set<String> there = schema.tables();
    views.stream()
        .filter(there::contains)
        .forEach(view -> session.execute("drop view if exists " + view));
    // An engine that is killed during a retention run can leave detached partitions.
    there.stream()
        .filter(name -> name.matches("mq_expired_message_(key_)?b\\d+"))
        .forEach(table -> session.execute("drop table if exists " + table));
    // Drop the version tables last: while they exist, a server that starts here does not create
    // tables, which this loop would then drop.
    Stream.concat(contents.stream(), VERSIONS.stream())
        .filter(there::contains)
        .forEach(table -> session.execute("drop table if exists " + table));
  }
}
