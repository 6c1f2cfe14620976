package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.jobs.TopicQueues;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.TopicConfig;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BinaryOperator;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Applies random changes to a running job whose results wait for PostgreSQL, and compares the
 * database's tables with a recount of the payments.
 */
final class RandomJobChanges {
  private static final int RATE = 3;
  private static final int CHANGES_PER_OUTAGE = 5;
  private static final String MONEY = "DECIMAL(20,2)";

  private final SqlTestServer server;
  private final EscrowClient client;
  private final Connection database;
  private final Random random;
  private final String job;
  private final List<Payment> payments = new ArrayList<>();
  private Script script;
  private int names;

  private enum Change {
    RENAME_COLUMN,
    SWAP_NAMES,
    REORDER,
    ADD_COLUMN,
    DROP_COLUMN,
    RETYPE,
    ROUND_IN_DATABASE,
    EPOCH,
    ZONE,
    ADD_JOIN,
    RENAME_OUTPUT,
    WIDEN_INPUT,
    ADD_AGGREGATE,
    MORE_QUEUES
  }

  /** The database table of each output. */
  private enum Target {
    LEDGER,
    TOTALS,
    CONVERTED
  }

  private record Payment(int id, int account, BigDecimal amount) {}

  /** A multiple of the amount, or the sum of such multiples, which exists from a payment on. */
  private record Column(String name, int factor, String type, int firstId) {
    Column named(String other) {
      return new Column(other, factor, type, firstId);
    }
  }

  private record Output(Target target, String name, List<Column> columns, int firstId) {}

  private record Script(String zone, String epoch, int precision, Map<Target, Output> outputs) {
    Script with(Output output) {
      Map<Target, Output> changed = new EnumMap<>(outputs);
      changed.put(output.target, output);
      return new Script(zone, epoch, precision, changed);
    }
  }

  RandomJobChanges(SqlTestServer server, EscrowClient client, Connection database, long seed) {
    this.server = server;
    this.client = client;
    this.database = database;
    this.random = new Random(seed);
    this.job = "random" + Long.toHexString(seed);
    this.script =
        new Script(
            "UTC",
            "seconds",
            12,
            Map.of(
                Target.LEDGER, newOutput(Target.LEDGER), Target.TOTALS, newOutput(Target.TOTALS)));
  }

  /** Returns the number of accepted changes. */
  int run(int changes) throws SQLException {
    for (Target target : Target.values()) {
      execute(
          "drop table if exists %1$s; create table %1$s (id int, account int %2$s, paid timestamptz, c1 numeric(30,4), c2 numeric(30,4))"
              .formatted(target, target == Target.TOTALS ? "primary key" : ""));
    }
    execute(
        "create or replace function outage() returns trigger language plpgsql as 'begin raise sqlstate ''XX999''; end'");
    client.send(
        Outgoing.to(job + "_rates", "{\"currency\":\"EUR\",\"rate\":" + RATE + "}")
            .orderedBy("EUR"));
    server.send(job + "_payments");
    assertThat(apply(script, "", "")).isTrue();
    List<Change> kinds = new ArrayList<>(List.of(Change.values()));
    Collections.shuffle(kinds, random);
    int accepted = 0;
    for (int i = 0; i < changes; i++) {
      execute(
          "create or replace trigger outage before insert on escrow_inbox execute function outage()");
      pay();
      Change change = kinds.get(i < kinds.size() ? i : random.nextInt(kinds.size()));
      boolean applied = change(change);
      System.out.println(job + ": " + change + (applied ? " accepted" : " refused"));
      accepted += applied ? 1 : 0;
      if (i == changes - 1 || random.nextInt(CHANGES_PER_OUTAGE) == 0) {
        pay();
        deliverAndCompare();
      }
    }
    server.admin("sql delete " + job + " --yes");
    return accepted;
  }

  private Output newOutput(Target target) {
    return new Output(
        target,
        job + "_" + ++names,
        List.of(new Column("c1", 1, MONEY, 0), new Column("c2", 2, MONEY, 0)),
        payments.size());
  }

  private boolean change(Change change) throws SQLException {
    Output output = script.outputs.get(Target.values()[random.nextInt(script.outputs.size())]);
    return switch (change) {
      case EPOCH ->
          apply(
              new Script(
                  script.zone,
                  other(script.epoch, "seconds", "millis"),
                  script.precision,
                  script.outputs),
              "",
              "");
      case ZONE ->
          apply(
              new Script(
                  other(script.zone, "UTC", "Asia/Tokyo"),
                  script.epoch,
                  script.precision,
                  script.outputs),
              "",
              "");
      case WIDEN_INPUT ->
          apply(
              new Script(script.zone, script.epoch, script.precision + 1, script.outputs), "", "");
      case ADD_JOIN ->
          script.outputs.containsKey(Target.CONVERTED)
              ? rename(script.outputs.get(Target.CONVERTED))
              : apply(script.with(newOutput(Target.CONVERTED)), "", "");
      case RENAME_OUTPUT -> rename(output);
      case MORE_QUEUES -> addQueues(script.outputs.get(Target.TOTALS).name);
      case ADD_COLUMN -> changeColumns(change, script.outputs.get(Target.LEDGER));
      case ADD_AGGREGATE -> changeColumns(change, script.outputs.get(Target.TOTALS));
      case RENAME_COLUMN, SWAP_NAMES, REORDER, DROP_COLUMN, RETYPE, ROUND_IN_DATABASE ->
          changeColumns(change, output);
    };
  }

  private static String other(String value, String first, String second) {
    return value.equals(first) ? second : first;
  }

  private boolean rename(Output output) throws SQLException {
    if (random.nextBoolean()) {
      deliverAndCompare();
    }
    return apply(
        script.with(new Output(output.target, job + "_" + ++names, output.columns, output.firstId)),
        "",
        "");
  }

  private boolean addQueues(String topic) {
    BrokerServices broker = server.server().node().broker();
    broker
        .topics()
        .createOrUpdate(TopicConfig.of(topic, new TopicQueues(broker, topic).list().size() + 3));
    return true;
  }

  private boolean changeColumns(Change change, Output output) throws SQLException {
    List<Column> columns = new ArrayList<>(output.columns);
    Column first = columns.getFirst();
    Column last = columns.getLast();
    String fresh = "c" + ++names;
    String alter = "alter table " + output.target;
    BinaryOperator<String> rename = (from, to) -> alter + " rename " + from + " to " + to + ";";
    String ddl = "";
    String undo = "";
    switch (columns.size() == 1 ? Change.ADD_COLUMN : change) {
      case RENAME_COLUMN -> {
        columns.set(0, first.named(fresh));
        ddl = rename.apply(first.name, fresh);
        undo = rename.apply(fresh, first.name);
      }
      case SWAP_NAMES -> {
        columns.set(0, first.named(last.name));
        columns.set(columns.size() - 1, last.named(first.name));
        ddl =
            rename.apply(first.name, fresh)
                + rename.apply(last.name, first.name)
                + rename.apply(fresh, last.name);
        undo = ddl;
      }
      case REORDER -> Collections.reverse(columns);
      case DROP_COLUMN -> {
        columns.removeFirst();
        ddl = rename.apply(first.name, fresh);
        undo = rename.apply(fresh, first.name);
      }
      case RETYPE ->
          columns.set(
              0,
              new Column(
                  first.name,
                  first.factor,
                  other(first.type, MONEY, "DECIMAL(24,4)"),
                  first.firstId));
      default -> {
        columns.add(new Column(fresh, names, MONEY, payments.size()));
        ddl =
            alter
                + " add "
                + fresh
                + (change == Change.ROUND_IN_DATABASE ? " numeric(30,1)" : " numeric(30,4)");
      }
    }
    return apply(
        script.with(new Output(output.target, output.name, columns, output.firstId)), ddl, undo);
  }

  private boolean apply(Script changed, String ddl, String undo) throws SQLException {
    execute(ddl);
    String result = server.mq(SqlTestServer.ADMIN, "sql apply " + job + " --yes -e", text(changed));
    if (result.startsWith("0 ")) {
      script = changed;
      return true;
    }
    assertThat(result)
        .containsAnyOf(
            "does not fit the state", "undelivered results", "would round", "has already consumed");
    System.out.println(result);
    execute(undo);
    return false;
  }

  private String text(Script changed) {
    String time = "ts TIMESTAMP(3) METADATA FROM 'arrived', WATERMARK FOR ts AS ts";
    return """
    SET 'table.local-time-zone' = '%s';
    CREATE TABLE payments (id INT, account INT, currency STRING, amount DECIMAL(%s,2), paid TIMESTAMP(3), %s) WITH ('topic' = '%s_payments');
    CREATE TABLE rates (currency STRING, rate INT, %s, PRIMARY KEY (currency) NOT ENFORCED) WITH ('topic' = '%s_rates');
    """
            .formatted(changed.zone, changed.precision, time, job, time, job)
        + new EnumMap<>(changed.outputs)
            .values().stream().map(it -> text(it, changed.epoch)).collect(joining());
  }

  private static String text(Output output, String epoch) {
    UnaryOperator<String> values =
        format ->
            output.columns.stream()
                .map(it -> format.replace("#", "" + it.factor))
                .collect(joining(", "));
    return "CREATE TABLE %s (id INT, account INT, paid TIMESTAMP(3), %s%s) WITH ('deliver-to' = 'books', 'table-name' = '%s', 'epoch' = '%s'); INSERT INTO %s SELECT %s;"
        .formatted(
            output.name,
            output.columns.stream().map(it -> it.name + " " + it.type).collect(joining(", ")),
            output.target == Target.TOTALS ? ", PRIMARY KEY (account) NOT ENFORCED" : "",
            output.target,
            epoch,
            output.name,
            switch (output.target) {
              case LEDGER -> "id, account, paid, " + values.apply("amount * #") + " FROM payments";
              case TOTALS ->
                  "MAX(id), account, MAX(paid), "
                      + values.apply("SUM(amount * #)")
                      + " FROM payments GROUP BY account";
              case CONVERTED ->
                  "id, account, paid, "
                      + values.apply("amount * rate * #")
                      + " FROM payments p JOIN rates FOR SYSTEM_TIME AS OF p.ts r ON p.currency = r.currency";
            });
  }

  /**
   * Sends payments of three known accounts and a new one, and waits until their results are in the
   * topics.
   */
  private void pay() {
    List<String> ids = new ArrayList<>();
    for (int account : List.of(0, 1, 2, 3 + payments.size())) {
      Payment payment =
          new Payment(payments.size(), account, BigDecimal.valueOf(random.nextInt(1, 100_000), 2));
      payments.add(payment);
      ids.add("{\"id\":" + payment.id + ",");
      client.send(
          Outgoing.to(
              job + "_payments",
              ids.getLast()
                  + "\"account\":%s,\"currency\":\"EUR\",\"amount\":%s,\"paid\":\"%s\"}"
                      .formatted(account, payment.amount, Instant.ofEpochSecond(payment.id))));
    }
    BrokerServices broker = server.server().node().broker();
    SqlTestServer.eventually(() -> {
      for (Output output : script.outputs.values()) {
        assertThat(
                new TopicQueues(broker, output.name)
                    .list().stream()
                        .flatMap(it ->
                            broker
                                .offsets()
                                .look(
                                    it,
                                    Math.max(0, broker.offsets().bounds(it).max() - ids.size()),
                                    ids.size())
                                .stream())
                        .map(it -> UTF_8.decode(it.body()).toString())
                        .collect(joining()))
            .as(output.toString())
            .contains(ids);
      }
    });
  }

  private void deliverAndCompare() throws SQLException {
    execute("drop trigger if exists outage on escrow_inbox");
    SqlTestServer.eventually(
        () -> assertThat(server.get("/api/v1/jobs/" + job)).doesNotContainPattern("\"lag\":[1-9]"));
    for (Output output : script.outputs.values()) {
      List<String> rows = new ArrayList<>();
      try (Statement statement = database.createStatement();
          ResultSet found =
              statement.executeQuery(
                  "select concat_ws(' ', id, account, extract(epoch from paid)::bigint, %s) from %s"
                      .formatted(
                          output.columns.stream()
                              .map(it -> "coalesce(" + it.name + "::text, 'null')")
                              .collect(joining(", ")),
                          output.target))) {
        while (found.next()) {
          rows.add(found.getString(1));
        }
      }
      assertThat(rows)
          .as("%s of %s", output.target, text(script))
          .containsExactlyInAnyOrderElementsOf(recount(output));
    }
  }

  private List<String> recount(Output output) {
    return payments.stream()
        .skip(output.firstId)
        .collect(Collectors.groupingBy(it -> output.target == Target.TOTALS ? it.account : it.id))
        .values()
        .stream()
        .map(group -> {
          BigDecimal sum =
              group.stream()
                  .map(Payment::amount)
                  .reduce(BigDecimal.ZERO, BigDecimal::add)
                  .setScale(4);
          long rate = output.target == Target.CONVERTED ? RATE : 1;
          Payment last = group.getLast();
          return output.columns.stream()
              .map(it ->
                  group.getFirst().id < it.firstId
                      ? "null"
                      : sum.multiply(BigDecimal.valueOf(rate * it.factor)).toPlainString())
              .collect(joining(" ", last.id + " " + last.account + " " + last.id + " ", ""));
        })
        .toList();
  }

  private void execute(String sql) throws SQLException {
    try (Statement statement = database.createStatement()) {
      statement.execute(sql);
    }
  }
}
