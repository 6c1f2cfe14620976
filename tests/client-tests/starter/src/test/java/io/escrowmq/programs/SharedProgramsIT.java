package io.escrowmq.programs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.TestServer;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntUnaryOperator;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.mybatis.spring.SqlSessionTemplate;
import org.mybatis.spring.transaction.SpringManagedTransactionFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * An ordered listener with {@code shareTransaction} makes the same payouts, and sends the same
 * messages, as a model that runs its random programs one by one. {@code -Descrowmq.seed} determines
 * the programs.
 */
@ExtendWith(TestServer.class)
final class SharedProgramsIT {

  private static final long SEED = Long.getLong("escrowmq.seed", 1);
  private static final int PROGRAMS = 80;
  private static final int LIMIT_CENTS = 100;
  private static final String SUM = "select coalesce(sum(cents), 0) from payout where account = ";

  /** How a listener makes a payout. */
  enum Style {
    DIRECT,
    MYBATIS,
    BEFORE_COMMIT,
    AFTER_COMMIT,
    NEW_TRANSACTION
  }

  record Payout(int id, int account, int cents) {}

  /**
   * One call of the listener.
   *
   * @param concurrent another thread's payouts during the call, from accounts that no call has used
   */
  record Call(Payout payout, Style style, List<Payout> concurrent, boolean fails) {}

  interface Sums {
    @Select(SUM + "#{account}")
    int of(int account);
  }

  static final class Bank {
    private final Collection<Integer> announced = new ConcurrentLinkedQueue<>();
    private final Set<Payout> started = ConcurrentHashMap.newKeySet();
    private final Map<Integer, Object> transactionOfCall = new ConcurrentHashMap<>();
    private final ApplicationContext context;
    private final JdbcTemplate sql;
    private final TransactionTemplate separate;
    private final Sums myBatis;

    Bank(ApplicationContext context, DataSource source, JdbcTransactionManager manager) {
      this.context = context;
      sql = new JdbcTemplate(source);
      sql.setQueryTimeout(20);
      separate = new TransactionTemplate(manager);
      separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
      Configuration mappers =
          new Configuration(new Environment("bank", new SpringManagedTransactionFactory(), source));
      mappers.addMapper(Sums.class);
      myBatis =
          new SqlSessionTemplate(new SqlSessionFactoryBuilder().build(mappers))
              .getMapper(Sums.class);
    }

    @EscrowListener(
        topic = "${name}",
        group = "${name}",
        shareTransaction = true,
        ordered = true,
        attempts = 1,
        autoStartup = "false")
    void receive(Call call) {
      Payout payout = call.payout();
      transactionOfCall.put(
          payout.id(), TransactionSynchronizationManager.getResource(sql.getDataSource()));
      switch (call.style()) {
        case DIRECT -> pay(payout, this::sum);
        case MYBATIS -> pay(payout, myBatis::of);
        case NEW_TRANSACTION -> paySeparately(payout);
        case BEFORE_COMMIT ->
            TransactionSynchronizationManager.registerSynchronization(
                new TransactionSynchronization() {
                  @Override
                  public void beforeCommit(boolean readOnly) {
                    pay(payout, Bank.this::sum);
                  }
                });
        case AFTER_COMMIT ->
            TransactionSynchronizationManager.registerSynchronization(
                new TransactionSynchronization() {
                  @Override
                  public void afterCommit() {
                    paySeparately(payout);
                  }
                });
      }
      for (Payout other : call.concurrent()) {
        if (started.add(other)) {
          CompletableFuture.runAsync(() -> paySeparately(other), task -> new Thread(task).start())
              .join();
        }
      }
      if (call.fails()) {
        throw new IllegalStateException("the program fails");
      }
    }

    @EscrowListener(topic = "${name}-paid", group = "${name}-paid", ordered = true)
    void onPaid(Payout payout) {
      announced.add(payout.id());
    }

    private void paySeparately(Payout payout) {
      separate.executeWithoutResult(_ -> pay(payout, this::sum));
    }

    private int sum(int account) {
      return sql.queryForObject(SUM + account, Integer.class);
    }

    private void pay(Payout payout, IntUnaryOperator sum) {
      sql.queryForList("select id from account where id = ? for update", payout.account());
      if (sum.applyAsInt(payout.account()) + payout.cents() <= LIMIT_CENTS) {
        sql.update(
            "insert into payout values (?, ?, ?)", payout.id(), payout.account(), payout.cents());
        send("${name}-paid", payout);
      }
    }

    private void send(String topic, Object payload) {
      String resolved = context.getEnvironment().resolvePlaceholders(topic);
      context.getBean(EscrowTemplate.class).to(resolved).orderingKey("all").send(payload);
    }
  }

  private final Random random = new Random(SEED);
  private final SoftAssertions softly = new SoftAssertions();
  private final TestServer.Running running;

  SharedProgramsIT(TestServer.Running running) {
    this.running = running;
  }

  @Test
  @Tag("campaign")
  void onPostgres() {
    runAll("postgres", running.postgres()::url, "set session characteristics as");
  }

  @Test
  @Tag("mariadb")
  void onMariaDb() {
    try (DevMariaDb database = DevMariaDb.start()) {
      runAll("mariadb", database::url, "set session");
    }
  }

  @Test
  @Tag("mysql")
  void onMySql() {
    try (DevMySql database = DevMySql.start()) {
      runAll(
          "mysql",
          schema -> {
            database.execute("create database " + schema);
            return database.adminUrl(schema);
          },
          "set session");
    }
  }

  /** Sets the isolation level by SQL, so that neither Spring nor the pool knows the level. */
  private void runAll(String database, UnaryOperator<String> urlOfSchema, String setSession) {
    String setLevel = setSession + " transaction isolation level ";
    String prefix = "shared_" + database + "_";
    run(prefix + "snapshot", urlOfSchema, setLevel + "repeatable read", Style.DIRECT);
    for (Style style : Style.values()) {
      String name = prefix + style.name().toLowerCase(Locale.ROOT);
      run(name, urlOfSchema, setLevel + "read committed", style);
    }
    softly.assertAll();
  }

  private void run(String name, UnaryOperator<String> urlOfSchema, String initSql, Style style) {
    List<Call> calls = randomCalls(style);
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setJdbcUrl(urlOfSchema.apply(name));
      pool.setConnectionInitSql(initSql);
      createTables(new JdbcTemplate(pool));
      running
          .server()
          .request("POST", "/api/v1/topics", "{\"name\":\"" + name + "-paid\",\"queues\":1}");
      DataSource source = random.nextBoolean() ? pool : new LazyConnectionDataSourceProxy(pool);
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
          .withBean(DataSource.class, () -> source)
          .withBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(source))
          .withBean(Bank.class)
          .withPropertyValues(
              "name=" + name,
              "escrowmq.client.group=" + name,
              "escrowmq.client.send.without-transaction=direct",
              "escrowmq.client.servers=" + running.address(),
              "escrowmq.client.create-tables=always")
          .run(context -> {
            Bank bank = context.getBean(Bank.class);
            calls.forEach(call -> bank.send(name, call));
            context.getBean(EscrowListeners.class).resume(name);
            verify(bank, calls, "seed %s, %s, %s".formatted(SEED, style, initSql));
            if (style == Style.DIRECT && initSql.endsWith("committed")) {
              assertThat(Set.copyOf(bank.transactionOfCall.values())).hasSizeLessThan(PROGRAMS);
            }
          });
    }
  }

  private void verify(Bank bank, List<Call> calls, String description) {
    await(description).atMost(Duration.ofMinutes(2)).until(() -> bank.announced.contains(PROGRAMS));
    List<Integer> paid = bank.sql.queryForList("select id from payout", Integer.class);
    softly
        .assertThat(paid)
        .as("payouts of " + description)
        .containsExactlyInAnyOrderElementsOf(expectedPayouts(calls));
    softly
        .assertThat(bank.announced)
        .as("messages of " + description)
        .containsExactlyInAnyOrderElementsOf(paid);
  }

  private static void createTables(JdbcTemplate sql) {
    sql.execute("create table account (id int primary key)");
    sql.execute("create table payout (id int primary key, account int, cents int)");
    for (int id = 0; id <= PROGRAMS + 2; id++) {
      sql.update("insert into account values (?)", id);
    }
  }

  /** Mixes the style with direct payouts. The last call is a marker, which always pays. */
  private List<Call> randomCalls(Style style) {
    List<Call> calls = new ArrayList<>();
    int newestAccount = 1;
    for (int id = 0; id < PROGRAMS; id++) {
      Payout payout = new Payout(id, newestAccount - random.nextInt(2), random.nextInt(20, 70));
      List<Payout> concurrent =
          random.nextInt(4) == 0
              ? List.of(new Payout(-id - 1, ++newestAccount, random.nextInt(20, 70)))
              : List.of();
      boolean direct = random.nextBoolean();
      boolean fails = direct && id > PROGRAMS / 2 && random.nextInt(10) == 0;
      calls.add(new Call(payout, direct ? Style.DIRECT : style, concurrent, fails));
    }
    calls.add(new Call(new Payout(PROGRAMS, PROGRAMS + 2, 1), Style.DIRECT, List.of(), false));
    return calls;
  }

  private static List<Integer> expectedPayouts(List<Call> calls) {
    List<Payout> requested = new ArrayList<>();
    for (Call call : calls) {
      if (!call.fails()) {
        requested.add(call.payout());
      }
      requested.addAll(call.concurrent());
    }
    Map<Integer, Integer> sums = new HashMap<>();
    List<Integer> paid = new ArrayList<>();
    for (Payout payout : requested) {
      if (sums.getOrDefault(payout.account(), 0) + payout.cents() <= LIMIT_CENTS) {
        sums.merge(payout.account(), payout.cents(), Integer::sum);
        paid.add(payout.id());
      }
    }
    return paid;
  }
}
