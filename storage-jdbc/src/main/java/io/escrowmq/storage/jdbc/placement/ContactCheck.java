package io.escrowmq.storage.jdbc.placement;

import static io.escrowmq.storage.jdbc.database.SerializationRetrier.withRetries;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * Recognises a copy of a database while its original is in use, although both have the same
 * content. Each process keeps a row in every database, with the names of the databases that it has
 * just written to. If one database has a process that reaches a second, and the second lacks that
 * process, then the second name means two databases. The process that arrives later gives way. A
 * restore or a failover causes the same picture only until the rows are renewed or expire.
 * Thread-safe.
 */
final class ContactCheck {

  /** How long a row, and this process's knowledge of a database's rows, stays valid. */
  static final Duration TIME_TO_LIVE = Duration.ofSeconds(8);

  /** How long after its last write a process claims to reach a database. */
  static final Duration CLAIM = Duration.ofSeconds(3);

  /** How long a contradiction may last before it also stops a database that is in use. */
  private static final Duration MAX_CONTRADICTION = Duration.ofSeconds(30);

  private final String process = MapRandomness.nextId();
  private final TimeSource time;
  private final Map<String, Contacts> accepted = new ConcurrentHashMap<>();
  private final Map<String, Long> writtenNs = new ConcurrentHashMap<>();
  private final Map<String, Long> contradictedSinceNs = new ConcurrentHashMap<>();

  /** The live processes of a database, each with the databases that it reaches. */
  record Contacts(String database, Map<String, List<String>> processes, long readNs) {
    boolean anyReaches(String other) {
      return processes.values().stream().anyMatch(reached -> reached.contains(other));
    }
  }

  ContactCheck(TimeSource time) {
    this.time = time;
  }

  /** Reads a database's rows; a database without an identity has none. */
  Contacts read(MapTables database, DatabaseContent content) throws SQLException {
    long nowNs = time.nanos();
    if (content instanceof DatabaseContent.Unmapped) {
      return new Contacts(database.name(), Map.of(), nowNs);
    }
    String live =
        "select process_id, reached from mq_contact where until_ms > " + clockMs(database);
    Map<String, List<String>> processes =
        withRetries(() ->
            database
                .handle()
                .select(live)
                .map((row, _) ->
                    Map.entry(row.getString(1), List.of(row.getString(2).split(" ", -1))))
                .collect(toMap(Map.Entry::getKey, Map.Entry::getValue)));
    return new Contacts(database.name(), processes, nowNs);
  }

  /** Returns the refusal if a database contradicts one of the others. */
  Optional<StorageException> contradiction(Contacts one, Iterable<Contacts> others) {
    return contradiction(one, others, this::isMissing);
  }

  private Optional<StorageException> contradiction(
      Contacts one, Iterable<Contacts> others, BiPredicate<Contacts, Contacts> missing) {
    for (Contacts other : others) {
      if (!other.database().equals(one.database()) && isYoungerThan(other.readNs(), TIME_TO_LIVE)) {
        if (missing.test(other, one)) {
          return Optional.of(MapRefusals.twoInstances(other.database(), one.database()));
        }
        if (missing.test(one, other)) {
          return Optional.of(MapRefusals.twoInstances(one.database(), other.database()));
        }
      }
    }
    return Optional.empty();
  }

  private boolean isMissing(Contacts witness, Contacts claimed) {
    return witness.processes().entrySet().stream()
        .filter(it -> !it.getKey().equals(process) && it.getValue().contains(claimed.database()))
        .anyMatch(it -> !claimed.processes().containsKey(it.getKey()));
  }

  /**
   * Refuses a database that contradicts the accepted ones, and otherwise accepts it.
   *
   * @param reader reads a database's rows again; empty if that fails
   */
  void accept(Contacts contacts, Function<String, Optional<Contacts>> reader) {
    String name = contacts.database();
    boolean inUse = contacts.processes().containsKey(process);
    // A process may have begun to use a database after its rows were read, so only a later read
    // justifies an immediate refusal. A database in use must not wait for another one.
    BiPredicate<Contacts, Contacts> missing =
        (witness, claimed) ->
            isMissing(witness, claimed)
                && (inUse || isMissing(witness, reader.apply(claimed.database()).orElse(claimed)));
    Optional<StorageException> refusal = contradiction(contacts, accepted.values(), missing);
    if (refusal.isEmpty()) {
      contradictedSinceNs.remove(name);
    } else if (!inUse
        || !isYoungerThan(
            contradictedSinceNs.computeIfAbsent(name, _ -> time.nanos()), MAX_CONTRADICTION)) {
      accepted.remove(name);
      writtenNs.remove(name);
      throw refusal.get();
    }
    accepted.put(name, contacts);
  }

  /** Writes this process's row in an accepted database. */
  void renew(MapTables database) throws SQLException {
    long nowNs = time.nanos();
    String reached =
        writtenNs.entrySet().stream()
            .filter(it -> isYoungerThan(it.getValue(), CLAIM))
            .map(Map.Entry::getKey)
            .collect(joining(" "));
    String untilMs = clockMs(database) + " + " + TIME_TO_LIVE.toMillis();
    String update =
        "update mq_contact set reached = ?, until_ms = " + untilMs + " where process_id = ?";
    if (withRetries(() -> database.handle().execute(update, reached, process)) == 0) {
      String expired = "delete from mq_contact where until_ms < " + clockMs(database);
      String insert = "insert into mq_contact values (?, ?, " + untilMs + ")";
      try {
        int _ = withRetries(() -> database.handle().execute(expired));
        int _ = withRetries(() -> database.handle().execute(insert, process, reached));
      } catch (SQLException e) {
        // Another thread of this process may have inserted the row.
        if (!SqlFailure.isDuplicate(e)) {
          throw e;
        }
      }
    }
    writtenNs.put(database.name(), nowNs);
  }

  private boolean isYoungerThan(long timeNs, Duration age) {
    return time.nanos() - timeNs < age.toNanos();
  }

  private static String clockMs(MapTables database) {
    return database.connections().dialect().clockMs().orElseThrow();
  }
}
