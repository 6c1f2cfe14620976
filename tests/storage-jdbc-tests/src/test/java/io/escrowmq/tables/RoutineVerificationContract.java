package io.escrowmq.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** The database's side of {@code docs/internals/formats/verification.md}. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class RoutineVerificationContract {
  private static final JsonMapper JSON = new JsonMapper();
  private static final String KEY = "0".repeat(32);

  private RoutineDatabase database;
  private SqlSession sql;
  private String id;

  /** Returns the administrator's URL of an empty schema. */
  protected abstract String newSchema(Path name);

  @BeforeAll
  void install(@TempDir Path name) throws SQLException {
    database = RoutineDatabase.create(newSchema(name));
    database.install();
    sql = SqlSession.open(database.applicationUrl());
  }

  @BeforeEach
  void empty() throws SQLException {
    sql.rollback();
    database.execute("delete from escrow_inbox", "delete from escrow_step");
    id = sql.call("escrow_verify", (Object) null).getFirst();
    sql.commit();
  }

  @AfterAll
  void disconnect() throws SQLException {
    sql.close();
  }

  @Test
  void aReceiptNamesTheDatabaseAndTheRowAlsoForADuplicate() throws SQLException {
    assertThat(id).matches("[0-9a-f]{32}");
    assertThat(List.of(receive(sql, "A"), receive(sql, "A"))).containsOnly(id + "~i-67-41~R");
  }

  @Test
  void aRowThatDoesNotExistGetsNoReceipt() throws SQLException {
    assertThatThrownBy(() -> sql.call("escrow_inbox_receipt", "g", "A", "R"))
        .hasMessageContaining("no finished row");
    sql.rollback();
    sql.call("escrow_step_begin", command("do"));
    assertThatThrownBy(() -> sql.call("escrow_step_receipt", command("do")))
        .hasMessageContaining("no finished row");
  }

  @Test
  void receiversDoNotWaitForEachOtherOrForAVerification() throws SQLException {
    String row = rowOf(receive(sql, "A"));
    try (SqlSession open = SqlSession.open(database.applicationUrl())) {
      open.call("escrow_verify", response(id, 0, 5, List.of(row)));
      open.call("escrow_inbox_receipt", "g", "A", "R");
      assertThat(receive(sql, "B")).startsWith(id);
    }
  }

  @Test
  void theMarkAdvancesOnlyWithAllRowsAndThePreviousMark() throws SQLException {
    List<String> rows = List.of(rowOf(receive(sql, "ü-~😀" + "x".repeat(251))), "i-67-42");
    assertThat(verify(0, 5, rows)).isEqualTo("5:0:1");
    receive(sql, "B");
    assertThat(verify(3, 5, rows)).isEqualTo("5:0:0");
    assertThat(verify(0, 5, rows)).isEqualTo("5:0:0");
    assertThat(verify(0, 4, rows)).isEqualTo("4:5:0");
    assertThat(verify(5, 1_800_000_000_000L, rows)).isEqualTo("1800000000000:5:0");
    assertThat(verify(9, 9, List.of())).isEqualTo("9:1800000000000:0");
  }

  @Test
  void aLostUndoIsMissingAlthoughItsStepHasARow() throws SQLException {
    List<String> done = List.of(serve("do"));
    List<String> undone = List.of(serve("undo"));
    assertThat(verify(0, 0, done)).isEqualTo("0:0:0");
    assertThat(verify(0, 0, undone)).isEqualTo("0:0:0");

    database.execute("update escrow_step set state = 'DONE'");
    assertThat(verify(0, 0, undone)).isEqualTo("0:0:1");
    database.execute("delete from escrow_step");
    assertThat(verify(0, 0, done)).isEqualTo("0:0:1");
  }

  @Test
  void theLargestCheckIsRunWhole() throws SQLException {
    String row = "i-67-" + "41".repeat(32);
    assertThat(verify(0, 5, Collections.nCopies(15_000, row))).isEqualTo("5:0:15000");
  }

  @Test
  void anotherDatabasesChecksAreNotRun() throws SQLException {
    assertThat(sql.call("escrow_verify", response(KEY, 0, 5, List.of()))).containsExactly(id);
    assertThat(sql.call("escrow_verify", "null")).containsExactly(id);
    assertThatThrownBy(() -> sql.call("escrow_verify", "{}")).hasMessageContaining("unchanged");
  }

  private String verify(long previous, long next, List<String> rows) throws SQLException {
    String report = sql.call("escrow_verify", response(id, previous, next, rows)).getFirst();
    sql.commit();
    return report.replace(id + " " + KEY + ":", "");
  }

  private static String response(String database, long previous, long next, List<String> rows) {
    Map<String, ?> check = Map.of("key", KEY, "previous", previous, "next", next, "rows", rows);
    return JSON.writeValueAsString(Map.of("database", database, "checks", List.of(check)));
  }

  private static String receive(SqlSession session, String key) throws SQLException {
    String message = JSON.writeValueAsString(Map.of("uniqueId", key, "body", "x"));
    boolean isNew = session.call("escrow_inbox_begin", "g", message).getFirst().equals("1");
    session.call("escrow_inbox_finish", isNew);
    String receipt = session.call("escrow_inbox_receipt", "g", key, "R").getFirst();
    session.commit();
    return receipt;
  }

  private String serve(String action) throws SQLException {
    sql.call("escrow_step_begin", command(action));
    sql.call("escrow_step_finish", command(action), action, "1");
    String receipt = sql.call("escrow_step_receipt", command(action)).getFirst();
    sql.commit();
    return rowOf(receipt);
  }

  private static String command(String action) {
    String body = RoutineScenario.command(1, action).replace("'", "");
    return JSON.writeValueAsString(Map.of("receipt", "R", "body", body));
  }

  private static String rowOf(String receipt) {
    return receipt.split("~", -1)[1];
  }
}
