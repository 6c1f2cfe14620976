package io.escrowmq.benchmarks.seata;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import io.seata.saga.engine.config.DbStateMachineConfig;
import io.seata.saga.engine.impl.ProcessCtrlStateMachineEngine;
import io.seata.saga.statelang.domain.ExecutionStatus;
import io.seata.saga.statelang.domain.StateMachineInstance;
import java.io.BufferedReader;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import javax.sql.DataSource;
import org.springframework.context.support.GenericApplicationContext;

/**
 * Runs three-step sagas with Seata's state machine. The arguments are the JDBC URL and the number
 * of accounts. For each input line {@code THREADS MILLISECONDS}, it prints {@code result SAGAS
 * MEDIAN_NANOS}.
 */
public final class SeataLoad {
  private static final int CONNECTIONS = 48;

  private final ProcessCtrlStateMachineEngine engine = new ProcessCtrlStateMachineEngine();
  private final int accounts;

  /**
   * The saga steps, which Seata calls in this process. They have no protection against duplicate
   * execution.
   */
  public static final class Accounts {
    private final DataSource database;

    Accounts(DataSource database) {
      this.database = database;
    }

    /** Updates the account in one local transaction. */
    public boolean book(int account) throws SQLException {
      try (Connection connection = database.getConnection();
          PreparedStatement update =
              connection.prepareStatement("update account set booked = booked + 1 where id = ?")) {
        update.setInt(1, account);
        return update.executeUpdate() == 1;
      }
    }
  }

  private SeataLoad(DataSource database, int accounts) throws Exception {
    this.accounts = accounts;
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement();
        InputStream tables =
            Objects.requireNonNull(SeataLoad.class.getResourceAsStream("/tables.sql"))) {
      statement.execute(new String(tables.readAllBytes(), UTF_8));
    }
    GenericApplicationContext context = new GenericApplicationContext();
    context.registerBean("accounts", Accounts.class, () -> new Accounts(database));
    context.refresh();
    DbStateMachineConfig config = new DbStateMachineConfig();
    config.setApplicationContext(context);
    config.setDataSource(database);
    config.setApplicationId("bench");
    config.setTxServiceGroup("bench");
    config.setResources(new String[] {"classpath*:three-steps.json"});
    config.afterPropertiesSet();
    engine.setStateMachineConfig(config);
  }

  @SuppressWarnings(
      "CatchAndPrintStackTrace") // The benchmark redirects standard error to a log file.
  public static void main(String[] arguments) throws Exception {
    int status = 1;
    try (HikariDataSource database = new HikariDataSource()) {
      database.setJdbcUrl(arguments[0]);
      database.setMaximumPoolSize(CONNECTIONS);
      SeataLoad load = new SeataLoad(database, Integer.parseInt(arguments[1]));
      BufferedReader orders = new BufferedReader(new InputStreamReader(System.in, UTF_8));
      for (String order = orders.readLine(); order != null; order = orders.readLine()) {
        String[] words = order.split(" ", -1);
        List<Long> took = load.run(Integer.parseInt(words[0]), Long.parseLong(words[1]));
        System.out.println("result " + took.size() + " " + took.get(took.size() / 2));
      }
      status = 0;
    } catch (Exception | Error e) { // top-level handler
      e.printStackTrace();
    } finally {
      Runtime.getRuntime().halt(status); // Seata's threads would keep the JVM alive
    }
  }

  /** Runs sagas and returns their durations in nanoseconds, sorted. */
  private List<Long> run(int threads, long lengthMs) throws Exception {
    long endNanos = System.nanoTime() + lengthMs * 1_000_000;
    Callable<List<Long>> customer =
        () -> {
          List<Long> took = new ArrayList<>();
          do {
            took.add(saga());
          } while (System.nanoTime() - endNanos < 0);
          return took;
        };
    ExecutorService customers = Executors.newFixedThreadPool(threads);
    List<Long> all = new ArrayList<>();
    for (Future<List<Long>> one : customers.invokeAll(Collections.nCopies(threads, customer))) {
      all.addAll(one.get());
    }
    customers.shutdown();
    Collections.sort(all);
    return all;
  }

  private long saga() {
    long beginNanos = System.nanoTime();
    Map<String, Object> input = new HashMap<>();
    input.put("account", ThreadLocalRandom.current().nextInt(accounts));
    StateMachineInstance saga =
        engine.startWithBusinessKey("three", null, UUID.randomUUID().toString(), input);
    if (saga.getStatus() != ExecutionStatus.SU) {
      throw new IllegalStateException("a saga ended as " + saga.getStatus(), saga.getException());
    }
    return System.nanoTime() - beginNanos;
  }
}
