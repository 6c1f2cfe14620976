package io.escrowmq.crash;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.LocalTransactions;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.Step;
import io.escrowmq.saga.StepCall;
import io.escrowmq.saga.StepRefused;
import io.escrowmq.saga.StepRetryPolicy;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;

/**
 * One instance of the bank in {@link SagaUpdateCampaignIT}. Arguments: the servers, the database,
 * and the version. Version 1 books debit and credit at once; version 2 reserves and confirms them.
 *
 * <p>The process prints a line after its first commit. After a byte on its standard input, it halts
 * between the next commit of a debit or credit and the reply.
 */
final class SagaUpdateServiceMain {
  static final Saga<String> TRANSFER =
      Saga.of("transfer", String.class)
          .step("debit", it -> it)
          .step("credit", it -> it)
          .pivot("fee", it -> it);

  /** The account that receives one cent for each transfer. */
  static final int FEES = 0;

  private final AtomicBoolean announced = new AtomicBoolean();
  private final DataSource database;
  private volatile boolean doomed;

  /** A command, which travels as {@code "FROM TO CENTS"}. */
  record Transfer(int from, int to, long cents) {
    static Transfer parse(String text) {
      String[] parts = text.split(" ", -1);
      return new Transfer(
          Integer.parseInt(parts[0]), Integer.parseInt(parts[1]), Long.parseLong(parts[2]));
    }

    String text() {
      return from + " " + to + " " + cents;
    }
  }

  private SagaUpdateServiceMain(DataSource database) {
    this.database = database;
  }

  public static void main(String[] arguments) throws IOException {
    HikariDataSource database = new HikariDataSource();
    database.setJdbcUrl(arguments[1]);
    database.setMinimumIdle(1);
    SagaUpdateServiceMain bank = new SagaUpdateServiceMain(database);
    EscrowSagas sagas =
        new EscrowSagas(EscrowClient.at(arguments[0]).start(), SagaServiceMain.TEXTS);
    boolean reserves = arguments[2].equals("2");
    sagas.serve(booking("debit", -1, reserves), bank.fragileTransactions());
    sagas.serve(booking("credit", 1, reserves), bank.fragileTransactions());
    sagas.serve(bank.fee(), database);
    while (System.in.read() >= 0) {
      bank.doomed = true;
    }
    Runtime.getRuntime().halt(0);
  }

  private LocalTransactions fragileTransactions() {
    return new LocalTransactions() {
      @Override
      public DataSource dataSource() {
        return database;
      }

      @Override
      public <T> T run(Work<T> work) throws Exception {
        return LocalTransactions.of(database).run(work);
      }

      @Override
      public <T> T run(Purpose purpose, Work<T> work) throws Exception {
        T result = run(work);
        if (doomed && purpose != Purpose.FENCE) {
          Runtime.getRuntime().halt(0);
        }
        if (!announced.getAndSet(true)) {
          System.out.println("serving");
        }
        return result;
      }
    };
  }

  private static Step<String, String> booking(String name, int sign, boolean reserves) {
    Step<String, String> step =
        step(
            name,
            (command, call) -> {
              move(call, command, sign, reserves ? "reserved" : "cents", 1);
              return name;
            });
    if (!reserves) {
      return step.undo((command, _, call) -> move(call, command, sign, "cents", -1));
    }
    return step.undo((command, _, call) ->
            move(call, command, sign, call.reserved() ? "reserved" : "cents", -1))
        .undoAcrossVersions()
        .confirm((command, _, call) -> {
          move(call, command, sign, "reserved", -1);
          move(call, command, sign, "cents", 1);
        });
  }

  private static void move(StepCall call, String command, int sign, String column, int direction)
      throws SQLException {
    Transfer transfer = Transfer.parse(command);
    add(
        call,
        sign < 0 ? transfer.from() : transfer.to(),
        column,
        transfer.cents() * sign * direction);
  }

  /** Books a fee and calls a provider, which sometimes declines after it has acted. */
  private Step<String, String> fee() {
    return step(
            "fee",
            (_, call) -> {
              provide(call, "true) on conflict do nothing");
              add(call, FEES, "cents", 1);
              if (ThreadLocalRandom.current().nextInt(4) == 0) {
                throw new StepRefused("declined");
              }
              return "charged";
            })
        .outside()
        .undo((_, _, call) -> {
          provide(call, "false) on conflict (saga) do update set charged = false");
          if (call.committed()) {
            add(call, FEES, "cents", -1);
          }
        });
  }

  private static Step<String, String> step(String name, Step.Work<String, String> work) {
    return Step.of(name, String.class, String.class, work)
        .concurrency(2)
        .retry(StepRetryPolicy.DEFAULT.backOff(Duration.ofMillis(500), Duration.ofSeconds(1)));
  }

  private static void add(StepCall call, int account, String column, long cents)
      throws SQLException {
    String sql = "update account set %1$s = %1$s + ? where id = ?".formatted(column);
    try (PreparedStatement update = call.connection().prepareStatement(sql)) {
      update.setLong(1, cents);
      update.setInt(2, account);
      update.executeUpdate();
    }
  }

  /** The provider commits by itself, and remembers cancellations. */
  private void provide(StepCall call, String rest) throws SQLException {
    try (Connection connection = database.getConnection();
        PreparedStatement insert =
            connection.prepareStatement("insert into provider values (?, " + rest)) {
      insert.setString(1, call.key());
      insert.executeUpdate();
    }
  }
}
