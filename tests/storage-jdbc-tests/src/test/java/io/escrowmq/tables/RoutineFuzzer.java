package io.escrowmq.tables;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.inbox.Inbox;
import io.escrowmq.light.internal.PropertyCodec;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Passes mutated JSON to the routines. A routine must either raise a data exception, or store the
 * values that Jackson reads from the same text.
 */
record RoutineFuzzer(SqlSession sql, Random random) {
  private static final int ROUNDS = Integer.getInteger("escrowmq.fuzz.rounds", 150);
  private static final JsonMapper JSON = new JsonMapper();
  private static final String COMMAND =
      "{\"id\":\"%032d\",\"action\":\"do\",\"token\":\"T\"}".formatted(1);
  private static final List<String> FRAGMENTS =
      List.of(
          "",
          "\"",
          "\\",
          "\\\\",
          "\\\"",
          "\\u0000",
          "\\u0001",
          "\\u00fc",
          "\\ud83d",
          "\\ud83d\\ude00",
          "\\n",
          "😀",
          "'",
          " ",
          "\t",
          ",",
          ":",
          "{",
          "}",
          "[",
          "]",
          "null",
          "0",
          "-",
          ".",
          "e",
          "u");

  /** A JSON argument, with a valid example. */
  enum Input {
    OPTIONS("{'tag':'paid','orderingKey':'account','properties':{'name':'value'}}"),
    MESSAGE("{'uniqueId':'A','body':'some text of a message'}"),
    STEPS("[{'name':'a','command':{'text':['value',12.5,true]}}]"),
    ANSWER("{'text':['value',12.5,true]}"),
    COMMAND("{'token':'T','action':'do','id':'%032d','command':['some value',12.5]}".formatted(1));

    private final String example;

    Input(String singleQuoted) {
      example = singleQuoted.replace('\'', '"');
    }
  }

  /** Returns the texts that break the rule, each with its fault. */
  List<String> faults(Input input) throws SQLException {
    List<String> faults = new ArrayList<>();
    int accepted = 0;
    for (int round = 0; round < ROUNDS; round++) {
      String text = mutate(input.example);
      try {
        check(input, text);
        accepted++;
      } catch (SQLException e) {
        if (!e.getSQLState().startsWith("22")) {
          faults.add(text + " -> " + e);
        }
      } catch (AssertionError | JacksonException e) {
        faults.add(text + " -> " + e);
      }
      sql.rollback();
    }
    assertThat(accepted).as("accepted texts").isBetween(1, ROUNDS - 1);
    return faults;
  }

  private String mutate(String example) {
    List<String> parts = new ArrayList<>(example.chars().mapToObj(Character::toString).toList());
    for (int changes = 1 + random.nextInt(2); changes > 0; changes--) {
      int at = random.nextInt(parts.size());
      parts.set(
          at,
          (random.nextBoolean() ? parts.get(at) : "")
              + FRAGMENTS.get(random.nextInt(FRAGMENTS.size())));
    }
    return String.join("", parts);
  }

  private void check(Input input, String text) throws SQLException {
    switch (input) {
      case OPTIONS -> checkOptions(text);
      case MESSAGE -> checkMessage(text);
      case STEPS -> {
        sql.call("escrow_saga_start", "s", "k", text);
        assertThat(sent().path("steps")).isEqualTo(JSON.readTree(text));
      }
      case ANSWER -> {
        sql.call("escrow_step_begin", COMMAND);
        sql.call("escrow_step_finish", COMMAND, "do", text);
        assertThat(sent().path("done")).isEqualTo(JSON.readTree(text));
      }
      case COMMAND -> {
        sql.call("escrow_step_fail", JSON.writeValueAsString(Map.of("body", text)), text);
        assertThat(sent().path("failed").asString()).isEqualTo(text);
      }
    }
  }

  private void checkOptions(String text) throws SQLException {
    sql.call("escrow_send", "t", "x", text);
    Map<String, String> stored =
        PropertyCodec.all(sql.run("select properties from escrow_outbox").getFirst());
    JsonNode options = JSON.readTree(text);
    assertThat(stored)
        .hasSize(3 + options.path("properties").size())
        .containsEntry("TAGS", options.path("tag").asString())
        .containsEntry("__SHARDINGKEY", options.path("orderingKey").asString());
    options
        .path("properties")
        .forEachEntry((name, value) -> assertThat(stored).containsEntry(name, value.asString()));
  }

  private void checkMessage(String text) throws SQLException {
    sql.call("escrow_inbox_begin", "g", text);
    sql.call("escrow_inbox_finish", true);
    JsonNode message = JSON.readTree(text);
    Map<String, byte[]> same =
        Map.of(
            message.path("uniqueId").asString(), message.path("body").asString().getBytes(UTF_8));
    assertThat(Inbox.create().insertEach(sql.connection(), "g", same).newKeys()).isEmpty();
  }

  private JsonNode sent() throws SQLException {
    return JSON.readTree(sql.run("select body from escrow_outbox").getFirst());
  }
}
