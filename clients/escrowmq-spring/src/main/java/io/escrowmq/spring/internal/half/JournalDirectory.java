package io.escrowmq.spring.internal.half;

import io.escrowmq.light.Outcome;
import io.escrowmq.spring.internal.client.BoundedWait;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.DatabaseLogin;
import io.escrowmq.tables.internal.JournalKeys;
import io.escrowmq.tables.internal.JournalTable;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;

/**
 * Identifies the journals of an application, one for each tenant, and reads the outcome of a
 * transaction from them. A committed row counts in any journal. A missing row counts only in the
 * journal that the transaction's key names. Thread-safe.
 *
 * <p>A journal's id covers its name row and its location, because a schema that was cloned from a
 * template has the template's name row. With tenants, the id also covers the server's address. A
 * clone on another server can have the same id; see {@link JournalKeys#belongsTo}.
 */
public final class JournalDirectory {

  private static final Logger log = LoggerFactory.getLogger(JournalDirectory.class);

  /** The classes of pools and drivers, which connect to one address. */
  private static final String PLAIN_SOURCES =
      "(com.zaxxer|org.apache.(commons|tomcat)|com.alibaba.druid|com.mchange|oracle|org.postgresql"
          + "|org.mariadb|com.mysql|org.h2|org.springframework.jdbc.datasource.(Simple)?Driver).*";

  private static final long NAMING_WAIT_MS = 2_000;

  private final DatabaseAccess database;

  private final boolean hasTenants;
  private final Map<Address, Identity> identities = new ConcurrentHashMap<>();
  private final Map<DatabaseLogin, Identity> lastByLogin = new ConcurrentHashMap<>();
  private final Map<String, Set<String>> idsByTenant = new ConcurrentHashMap<>();

  /** Whether connections with one URL have reached different journals. */
  private volatile boolean switchesSchemas;

  /** A journal's id for transaction keys, and its {@link JournalTable#location}. */
  record Identity(String id, String location) {}

  private record Address(String url, String user, String location) {}

  public JournalDirectory(DatabaseAccess database) {
    this.database = database;

    this.hasTenants = database.listsTenants() || database.routing().isPresent();
  }

  /**
   * Returns the databases that may have a journal, by tenant. Without a list of tenants, these
   * include the targets of a routing data source. Such a target may be a read replica, so write
   * only for keys that have one of its {@link #ids}.
   */
  Map<String, DatabaseAccess> candidates() {
    return candidates(database);
  }

  private static Map<String, DatabaseAccess> candidates(DatabaseAccess database) {
    Map<String, DatabaseAccess> all = new LinkedHashMap<>(database.tenants());
    if (!database.listsTenants()) {
      database
          .routing()
          .ifPresent(routing ->
              routing
                  .getResolvedDataSources()
                  .forEach((key, target) -> all.put("target " + key, database.on(target))));
    }
    return all;
  }

  /** Returns whether a sender in the mode {@code half} has ever used one of the journals. */
  public static boolean wasUsed(DatabaseAccess database) throws SQLException {
    SQLException failure = null;
    for (DatabaseAccess candidate : candidates(database).values()) {
      try {
        if (candidate.hasRow(JournalTable.NAME, "1 = 1")) {
          return true;
        }
      } catch (SQLException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
    return false;
  }

  /** Returns whether the data source is known not to route. Any other wrapper might. */
  boolean hasSinglePool() {
    DataSource source = DatabaseAccess.target(database.source());
    DataSource pool =
        source instanceof LazyConnectionDataSourceProxy lazy ? lazy.getTargetDataSource() : source;
    return !hasTenants && pool != null && pool.getClass().getName().matches(PLAIN_SOURCES);
  }

  /** Returns the journal that a connection probably reaches. */
  Optional<Identity> predict(JournalTable table) throws SQLException {
    return switchesSchemas ? Optional.empty() : Optional.ofNullable(lastByLogin.get(table.login()));
  }

  /** Returns the journal that a transaction's connection reaches, and names it if necessary. */
  Identity identify(JournalTable table) throws SQLException {
    Address address = addressOf(table);
    Identity identity = identities.get(address);
    if (identity == null) {
      List<String> names = readBesideSender(table, JournalTable::names);
      identity =
          names.isEmpty() ? nameOutsideTransaction(address) : remember(address, names.get(0));
    }
    if (identity == null) {
      // This name is not remembered, because the transaction may roll back.
      return identity(address, table.name());
    }
    Identity previous = lastByLogin.put(table.login(), identity);
    if (previous != null && !previous.equals(identity)) {
      switchesSchemas = true;
    }
    return identity;
  }

  /**
   * Queries the journal that a sender's transaction reaches. Uses another connection if the query
   * would fix the sender's snapshot, unless the pool has none to spare or the tenant is not listed.
   */
  <T> T readBesideSender(JournalTable table, Sql.Mapper<JournalTable, T> query)
      throws SQLException {
    CompletableFuture<T> result = new CompletableFuture<>();
    if (table.queriesFixSnapshot()) {
      Address address = addressOf(table);
      BoundedWait.onNewThread("journal", () -> readAt(address, query, result), NAMING_WAIT_MS);
    }
    // The cancellation also ends a search that is still running.
    return result.cancel(false) ? query.apply(table) : result.join();
  }

  private <T> void readAt(
      Address address, Sql.Mapper<JournalTable, T> query, CompletableFuture<T> result) {
    candidates()
        .forEach((tenant, candidate) -> {
          try {
            if (!result.isDone()) {
              candidate.withJournal(
                  it -> addressOf(it).equals(address) && result.complete(query.apply(it)));
            }
          } catch (SQLException e) {
            log.debug("The journal of the tenant '{}' cannot be read", tenant, e);
          }
        });
  }

  /**
   * Commits a name separately, so that a check-back finds the journal even if the first transaction
   * rolls back. The wait is limited, because senders may hold all connections of the pool.
   */
  private @Nullable Identity nameOutsideTransaction(Address address) {
    BoundedWait.onNewThread(
        "journal",
        () -> inEachJournal(table -> addressOf(table).equals(address) ? name(table) : ""),
        NAMING_WAIT_MS);
    return identities.get(address);
  }

  /** Applies an action to the journal of each candidate. A journal that fails is skipped. */
  void inEachJournal(Sql.Mapper<JournalTable, ?> action) {
    candidates()
        .forEach((tenant, candidate) -> {
          try {
            candidate.withJournal(action);
          } catch (SQLException e) {
            log.debug("The journal of the tenant '{}' cannot be named or marked", tenant, e);
          }
        });
  }

  /** Returns the name of a journal, and creates one if necessary. Needs auto-commit. */
  String name(JournalTable table) throws SQLException {
    String name = table.name();
    remember(addressOf(table), name);
    return name;
  }

  private static Address addressOf(JournalTable table) throws SQLException {
    return new Address(table.login().url(), table.login().user(), table.location());
  }

  private Identity remember(Address address, String name) {
    return identities.computeIfAbsent(address, unused -> identity(address, name));
  }

  private Identity identity(Address address, String name) {
    return new Identity(
        JournalKeys.idOf(name, address.location(), hasTenants ? address.url() : ""),
        address.location());
  }

  /** Returns the identity of a journal that this process has named or written to. */
  Optional<Identity> known(JournalTable table) throws SQLException {
    return Optional.ofNullable(identities.get(addressOf(table)));
  }

  /** Returns the ids of a journal, which has several if instances have named it concurrently. */
  Set<String> ids(JournalTable table) throws SQLException {
    Address address = addressOf(table);
    Set<String> ids = new HashSet<>();
    table.names().forEach(name -> ids.add(identity(address, name).id()));
    Optional.ofNullable(identities.get(address)).ifPresent(known -> ids.add(known.id()));
    return ids;
  }

  /** Returns whether the database has a journal with the row of a transaction. */
  boolean hasRows(DatabaseAccess candidate) throws SQLException {
    return candidate.hasRow(JournalTable.NAME, JournalTable.IS_TRANSACTION);
  }

  /** Answers a check-back. */
  public Outcome outcome(String key) {
    String id = JournalKeys.journalId(key).orElse("");
    Predicate<String> mayOwn =
        tenant -> id.isEmpty() || idsByTenant.getOrDefault(tenant, Set.of(id)).contains(id);
    Map<Boolean, List<Map.Entry<String, DatabaseAccess>>> byChance =
        candidates().entrySet().stream()
            .collect(Collectors.partitioningBy(it -> mayOwn.test(it.getKey())));
    SQLException failure = null;
    try {
      for (boolean likely : List.of(true, false)) {
        Optional<Outcome> outcome = outcomeAmong(byChance.getOrDefault(likely, List.of()), key);
        if (outcome.isPresent()) {
          return outcome.get();
        }
      }
    } catch (SQLException e) {
      failure = e;
    }
    log.warn(
        "Transaction {} stays undecided, because this application cannot reach its journal; the"
            + " server will check back later. An application with tenants must list them in an"
            + " EscrowTenants bean, and applications with different databases need different names",
        key,
        failure);
    return Outcome.UNKNOWN;
  }

  /** A rollback needs every candidate's answer, because clones behind one proxy share an id. */
  private Optional<Outcome> outcomeAmong(
      List<Map.Entry<String, DatabaseAccess>> candidates, String key) throws SQLException {
    Set<Outcome> answers = new HashSet<>();
    SQLException failure = null;
    for (Map.Entry<String, DatabaseAccess> candidate : candidates) {
      try {
        candidate
            .getValue()
            .withAutoCommit(it -> outcomeIn(candidate.getKey(), it, key))
            .ifPresent(answers::add);
      } catch (SQLException e) {
        failure = SqlErrors.isMissingTable(e) ? failure : e;
      }
      if (answers.contains(Outcome.COMMIT)) {
        return Optional.of(Outcome.COMMIT);
      }
    }
    if (failure != null) {
      throw failure;
    }
    return Stream.of(Outcome.UNKNOWN, Outcome.ROLLBACK).filter(answers::contains).findFirst();
  }

  /** Returns empty if the journal knows nothing about the transaction. */
  private Optional<Outcome> outcomeIn(String tenant, Connection connection, String key)
      throws SQLException {
    JournalTable table = new JournalTable(database.schema(), connection);
    Optional<String> id = JournalKeys.journalId(key);
    Set<String> ids = ids(table);
    idsByTenant.put(tenant, ids);
    if (id.isPresent() && ids.contains(id.get()) && JournalKeys.belongsTo(key, table, ids)) {
      return Optional.of(outcomeOf(settle(table, key)));
    }
    // A key of the form NAME.UNIQUE names the default journal, whichever tenant has the row.
    boolean onlyJournal = id.isEmpty() && !hasTenants && !switchesSchemas;
    if (onlyJournal && table.names().stream().anyMatch(name -> key.startsWith(name + "."))) {
      return Optional.of(outcomeOf(table.settle(key)));
    }
    return table
        .readCommitted(key)
        .filter(committed -> committed || onlyJournal)
        .map(committed -> committed ? Outcome.COMMIT : Outcome.ROLLBACK);
  }

  private static Optional<Boolean> settle(JournalTable table, String key) throws SQLException {
    boolean newer = JournalKeys.isNewerThan(key, table);
    if (!newer && !JournalKeys.mayBeCleaned(key, table)) {
      return table.settle(key);
    }
    Optional<Boolean> outcome = table.readCommitted(key);
    if (outcome.isEmpty()) {
      log.warn(
          newer
              ? "Transaction {} is newer than this journal, so the database is a copy or was restored. The transaction waits for the original database or for an operator"
              : "Transaction {} is older than the rows that this journal has deleted, so a restored broker may have lost its commit. Decide it from the application's records with './mq tx'",
          key);
    }
    return outcome;
  }

  static Outcome outcomeOf(Optional<Boolean> committed) {
    return committed.map(it -> it ? Outcome.COMMIT : Outcome.ROLLBACK).orElse(Outcome.UNKNOWN);
  }
}
