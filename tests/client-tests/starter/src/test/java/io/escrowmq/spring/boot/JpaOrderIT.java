package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.TestServer;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Version;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.hibernate.Session;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.jdbc.PgConnection;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/** With JPA, a message takes its place in the order at the commit, after the flush. */
@ExtendWith(TestServer.class)
final class JpaOrderIT {

  @Entity(name = "card")
  static class Card {
    @Id String id;
    String state;
    @Version int version;
  }

  record Changed(String topic, Card card) {}

  record Forwarder(EscrowTemplate messages) {
    @TransactionalEventListener
    void on(Changed event) {
      messages.to(event.topic()).orderingKey("card").send("version " + event.card().version);
    }
  }

  /** The first sender commits last. With "unwrap", its row cannot wait for the commit. */
  @ParameterizedTest
  @CsvSource({"outbox, false", "half, false", "outbox, true"})
  void theLastMessageIsThatOfTheLastCommit(
      String mode, boolean unwraps, TestServer.Running running) {
    String name = "order_" + mode + "_" + unwraps;
    run(
        running,
        name,
        mode,
        (context, received) -> {
          TransactionTemplate transaction =
              new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
          EntityManager entities = entitiesOf(context);
          JdbcTemplate sql = new JdbcTemplate(context.getBean(DataSource.class));
          List<String> commits = new CopyOnWriteArrayList<>();
          Consumer<String> send =
              text -> context.getBean(EscrowTemplate.class).to(name).orderingKey("card").send(text);

          CompletableFuture<?> other =
              transaction.execute(_ -> {
                send.accept("sent first");
                if (unwraps) {
                  entities.unwrap(Session.class).doWork(it -> it.unwrap(PgConnection.class));
                }
                CompletableFuture<?> second =
                    CompletableFuture.runAsync(() -> {
                      transaction.executeWithoutResult(_ -> send.accept("sent second"));
                      commits.add("sent second");
                    });
                await()
                    .atMost(CommitApplication.AWAIT_TIMEOUT)
                    .until(() ->
                        second.isDone()
                            || !sql.queryForList(
                                    "select pid from pg_locks where locktype = 'advisory' and not granted")
                                .isEmpty());
                commits.add("sent first");
                return second;
              });
          other.join();

          await().atMost(CommitApplication.AWAIT_TIMEOUT).until(() -> received.size() == 2);
          assertThat(received).isEqualTo(commits);
          assertThat(commits.getFirst()).isEqualTo(unwraps ? "sent first" : "sent second");
        });
  }

  @Test
  void anEventListenerSendsWithTheCommitAndSeesTheFlush(TestServer.Running running) {
    run(
        running,
        "order_events",
        "outbox",
        (context, received) -> {
          TransactionTemplate transaction =
              new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
          JdbcTemplate sql = new JdbcTemplate(context.getBean(DataSource.class));
          sql.execute("alter table escrow_outbox add check (body <> 'version 2')");
          Consumer<String> change =
              state ->
                  transaction.executeWithoutResult(_ -> {
                    Card card = entitiesOf(context).find(Card.class, "card");
                    card.state = state;
                    context.publishEvent(new Changed("order_events", card));
                  });

          change.accept("ACTIVE");
          assertThatThrownBy(() -> change.accept("BLOCKED"))
              .hasStackTraceContaining("not written to escrow_outbox");

          await().atMost(CommitApplication.AWAIT_TIMEOUT).until(() -> !received.isEmpty());
          assertThat(received).containsExactly("version 1");
          assertThat(sql.queryForObject("select state from card", String.class))
              .isEqualTo("ACTIVE");
        });
  }

  private static EntityManager entitiesOf(ApplicationContext context) {
    return SharedEntityManagerCreator.createSharedEntityManager(
        context.getBean(EntityManagerFactory.class));
  }

  private static void run(
      TestServer.Running running,
      String name,
      String mode,
      BiConsumer<ApplicationContext, List<String>> test) {
    running.server().request("POST", "/api/v1/topics", "{\"name\":\"" + name + "\",\"queues\":1}");
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(running.postgres().url(name));
    new JdbcTemplate(pool)
        .execute("create table card as select 'card' id, 'NEW' state, 0 as version");
    LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
    factory.setDataSource(pool);
    factory.setManagedTypes(PersistenceManagedTypes.of(Card.class.getName()));
    factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    List<String> received = new CopyOnWriteArrayList<>();
    try (EscrowClient client = EscrowClient.at(running.address()).start()) {
      client.listen(
          Listening.to(name, name).byQueue().ordered().concurrency(1),
          it -> received.add(it.text()));
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
          .withPropertyValues(
              "escrowmq.client.servers=" + running.address(),
              "escrowmq.client.group=" + name,
              "escrowmq.client.transactions=" + mode,
              "escrowmq.client.create-tables=always")
          .withBean(DataSource.class, () -> pool)
          .withBean(LocalContainerEntityManagerFactoryBean.class, () -> factory)
          .withBean(JpaTransactionManager.class, JpaTransactionManager::new)
          .withBean(Forwarder.class)
          .run(context -> test.accept(context, received));
    }
  }
}
