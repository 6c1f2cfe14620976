package io.escrowmq.samples.languages;

import io.escrowmq.samples.demo.DemoFailure;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The tables of the banks, and their recount.
 *
 * @param cents the sum of all balances
 */
record BankLedger(long cents, List<Entry> entries, List<Outcome> outcomes) {

  /**
   * A change of a balance.
   *
   * @param kind {@code debit} or {@code credit} for a transfer, and {@code do} or {@code undo} for
   *     a saga
   */
  record Entry(String id, String kind, long cents) {}

  /** The end of a saga. */
  record Outcome(String id, boolean complete) {}

  /** Reads the banks' schemas from one snapshot. */
  static BankLedger read(String url, List<String> schemas) {
    long cents = 0;
    List<Entry> entries = new ArrayList<>();
    List<Outcome> outcomes = new ArrayList<>();
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      connection.setAutoCommit(false);
      for (String schema : schemas) {
        connection.setSchema(schema);
        try (ResultSet row = statement.executeQuery("select cents from account")) {
          while (row.next()) {
            cents += row.getLong(1);
          }
        }
        try (ResultSet row = statement.executeQuery("select id, kind, cents from entry")) {
          while (row.next()) {
            entries.add(new Entry(row.getString(1), row.getString(2), row.getLong(3)));
          }
        }
        try (ResultSet row = statement.executeQuery("select id, complete from outcome")) {
          while (row.next()) {
            outcomes.add(new Outcome(row.getString(1), row.getBoolean(2)));
          }
        }
      }
    } catch (SQLException e) {
      throw new DemoFailure(
          "The banks' tables cannot be read: " + e.getMessage(),
          "Check the free disk space and memory.",
          e);
    }
    return new BankLedger(cents, entries, outcomes);
  }

  long count(String kind) {
    return entries.stream().filter(entry -> entry.kind().equals(kind)).count();
  }

  /**
   * Returns the ids of the transfers and sagas that are unfinished, or had a wrong effect.
   *
   * @param sagas for each started saga, whether it must complete
   */
  List<String> mismatches(Map<String, Boolean> sagas) {
    Map<String, List<Entry>> booked = entries.stream().collect(Collectors.groupingBy(Entry::id));
    Map<String, List<Outcome>> ended =
        outcomes.stream().collect(Collectors.groupingBy(Outcome::id));
    return Stream.concat(booked.keySet().stream(), sagas.keySet().stream())
        .distinct()
        .filter(id -> {
          List<Entry> own = booked.getOrDefault(id, List.of());
          Boolean complete = sagas.get(id);
          return complete == null
              ? !isBalanced(own, "credit", "debit")
              : !isBalanced(own, "do", complete ? "do" : "undo")
                  || !List.of(new Outcome(id, complete)).equals(ended.get(id));
        })
        .sorted()
        .toList();
  }

  private static boolean isBalanced(List<Entry> entries, String... sortedKinds) {
    return entries.stream().mapToLong(Entry::cents).sum() == 0
        && entries.stream().map(Entry::kind).sorted().toList().equals(List.of(sortedKinds));
  }
}
