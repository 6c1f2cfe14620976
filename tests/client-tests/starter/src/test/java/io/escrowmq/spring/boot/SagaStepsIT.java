package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.StepCall;
import io.escrowmq.saga.StepRefused;
import io.escrowmq.spring.Confirm;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.TestServer;
import io.escrowmq.spring.Undo;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.SqlRoutines;
import io.escrowmq.tables.TableSchema;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Steps of sagas as methods of an application. */
@ExtendWith(TestServer.class)
class SagaStepsIT {
  private static final Saga<List<String>> ORDER = order();

  record Item(String name) {}

  record Charge(BigDecimal amount) {}

  @SuppressWarnings("unchecked")
  private static Saga<List<String>> order() {
    return Saga.of("order", (Class<List<String>>) (Class<?>) List.class)
        .step("reserve", names -> names.stream().map(Item::new).toList())
        .pivot(
            "charge",
            names -> new Charge(new BigDecimal(names.contains("gold") ? "9999.10" : "1.10")));
  }

  /**
   * A service that reserves in its step and sells in its confirmation, and that charges through an
   * external provider.
   */
  static class Shop {
    private final JdbcTemplate sql;
    private final Sagas sagas;
    private final Set<String> failedOnce = ConcurrentHashMap.newKeySet();
    private final Map<String, BigDecimal> provider = new ConcurrentHashMap<>();
    private final Map<String, SagaEnd> ends = new ConcurrentHashMap<>();

    Shop(DataSource source, Sagas sagas) {
      this.sql = new JdbcTemplate(source);
      this.sagas = sagas;
      sql.execute("create table item (name varchar(20), state varchar(10))");
    }

    @SagaStep("reserve")
    int reserve(List<Item> items, StepCall call) {
      items.forEach(item -> sql.update("insert into item values (?, 'reserved')", item.name()));
      if (items.contains(new Item("unicorn"))) {
        throw new StepRefused("no unicorns");
      }
      if (failedOnce.add(call.key())) {
        throw new IllegalStateException("after its effects");
      }
      return items.size();
    }

    @Undo("reserve")
    void release(List<Item> items) {
      items.forEach(
          item -> sql.update("update item set state = 'released' where name = ?", item.name()));
    }

    @Confirm("reserve")
    void sell(List<Item> items, int count) {
      items.forEach(item ->
          sql.update("update item set state = ? where name = ?", "sold " + count, item.name()));
    }

    /** The provider takes the money even when it reports a refusal. */
    @SagaStep(value = "charge", outside = true)
    void charge(StepCall call, Charge charge) {
      provider.put(call.id(), charge.amount());
      if (charge.amount().intValue() > 1) {
        throw new StepRefused("declined");
      }
    }

    @Undo("charge")
    void cancel(StepCall call) {
      provider.remove(call.id());
    }

    @EscrowListener(topic = "order-ended", group = "orders-ended")
    void ended(SagaEnd end) {
      ends.put(end.key(), end);
    }
  }

  private static ApplicationContextRunner application(String server) {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                EscrowAutoConfiguration.class,
                DataSourceAutoConfiguration.class,
                DataSourceTransactionManagerAutoConfiguration.class))
        .withPropertyValues(
            "escrowmq.client.servers=" + server,
            "escrowmq.client.group=saga-shop",
            "escrowmq.client.send.without-transaction=outbox");
  }

  @Test
  void sagasBeginWithTheirTransactionsAndEndWholeOrUndone(TestServer.Running server) {
    application(server.address())
        .withUserConfiguration(Shop.class)
        .run(context -> {
          Shop shop = context.getBean(Shop.class);
          TransactionTemplate transactions =
              new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
          transactions.executeWithoutResult(status -> {
            shop.sagas.start(ORDER, "never", List.of("ghost"));
            status.setRollbackOnly();
          });
          transactions.executeWithoutResult(
              status -> shop.sagas.start(ORDER, "whole", List.of("tea", "cup")));
          shop.sagas.start(ORDER, "declined", List.of("gold"));
          shop.sagas.start(ORDER, "refused", List.of("pen", "unicorn"));

          await().atMost(Duration.ofMinutes(1)).until(() -> shop.ends.size() == 3);
          assertThat(shop.ends.values())
              .containsExactlyInAnyOrder(
                  new SagaEnd("order", "whole", true, "", ""),
                  new SagaEnd("order", "declined", false, "charge", "declined"),
                  new SagaEnd("order", "refused", false, "reserve", "no unicorns"));
          assertThat(shop.sql.queryForList("select name || ' ' || state from item", String.class))
              .containsExactlyInAnyOrder("tea sold 2", "cup sold 2", "gold released");
          assertThat(shop.provider.values()).containsExactly(new BigDecimal("1.10"));
        });
  }

  @Test
  void aStatementOfSqlStartsOne(TestServer.Running server) {
    String start =
        """
        {"saga":"by-sql","key":"k","steps":[{"name":"sql-step","command":{"cents":1.10}}]}\
        """;
    application(server.address())
        .withPropertyValues(
            "spring.datasource.url=" + server.postgres().url("saga_by_sql"),
            "escrowmq.client.create-tables=always")
        .run(context -> {
          JdbcTemplate sql = new JdbcTemplate(context.getBean(DataSource.class));
          SqlRoutines.statements(DatabaseVendor.POSTGRESQL, TableSchema.DEFAULT)
              .forEach(sql::execute);

          sql.execute("call escrow_send('EMQ_SAGA', '" + start + "')");

          assertThat(context.getBean(Outbox.class).flush(Duration.ofMinutes(1))).isZero();
          await()
              .atMost(Duration.ofMinutes(1))
              .until(
                  () -> server.server().get("/api/v1/sagas?saga=by-sql&key=k").contains("DOING"));
        });
  }

  static class Visas {
    @SagaStep(value = "visa", undo = SagaStep.Undoing.NOTHING)
    void check(Item item) {}
  }

  @Test
  void healthSaysThatAStepGetsNoCommands() throws IOException {
    // Each health check leaves a connection in the socket's backlog.
    try (ServerSocket silent = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress())) {
      application("127.0.0.1:" + silent.getLocalPort())
          .withUserConfiguration(Visas.class)
          .run(context -> {
            HealthIndicator health = context.getBean(HealthIndicator.class);
            Health found =
                await()
                    .atMost(Duration.ofMinutes(1))
                    .pollInterval(Duration.ofMillis(250))
                    .until(health::health, it -> it.getDetails().containsKey("sagas"));
            assertThat(found.getStatus()).isEqualTo(new Status("DEGRADED"));
            assertThat(found.getDetails())
                .extractingByKey("sagas")
                .asString()
                .contains("step visa");
          });
    }
  }

  static class NoUndo {
    @SagaStep("a")
    void step(Item item) {}
  }

  static class Misspelt {
    @SagaStep(value = "a", undo = SagaStep.Undoing.NOTHING)
    void step(Item item) {}

    @Confirm("b")
    void confirm(Item item) {}
  }

  static class OtherAnswer {
    @SagaStep("a")
    Item step(Item item) {
      return item;
    }

    @Undo("a")
    void undo(Item item, Charge answer) {}
  }

  static class Later {
    @SagaStep(value = "a", undo = SagaStep.Undoing.NOTHING)
    CompletableFuture<Item> step(Item item) {
      return CompletableFuture.completedFuture(item);
    }
  }

  @Test
  void methodsThatDoNotGoTogetherStopTheStart() {
    Map.of(
            NoUndo.class,
            "has no method with @Undo",
            Misspelt.class,
            "no method has @SagaStep",
            OtherAnswer.class,
            "but would receive a",
            Later.class,
            "is asynchronous")
        .forEach((bean, cause) ->
            application("127.0.0.1:1")
                .withUserConfiguration(bean)
                .run(context ->
                    assertThat(context)
                        .getFailure()
                        .rootCause()
                        .isInstanceOf(SetupException.class)
                        .hasMessageContaining(cause)));
  }
}
