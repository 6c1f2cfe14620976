package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.ListenerFailedException;
import io.escrowmq.spring.OutgoingMessage;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.TestServer;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hibernate.Hibernate;
import org.hibernate.engine.spi.SessionImplementor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** More callers than the pool has connections wait for sagas and replies that need the pool. */
@ExtendWith(TestServer.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class WaitingCallersIT {

  private static final int CALLERS = 8;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Saga<String> CHECKOUT =
      Saga.of("waited", String.class).step("waited-step", it -> it);

  private ConfigurableApplicationContext application;
  private Sagas sagas;
  private JdbcTemplate jdbc;

  @Entity(name = "basket")
  static class Basket {
    @Id String id;
    @ElementCollection List<String> items = new ArrayList<>();
  }

  @ImportAutoConfiguration({DataSourceAutoConfiguration.class, EscrowAutoConfiguration.class})
  static class Shop {
    @Bean
    LocalContainerEntityManagerFactoryBean entities(DataSource source) {
      LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
      factory.setDataSource(source);
      factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
      factory.setManagedTypes(PersistenceManagedTypes.of(Basket.class.getName()));
      factory.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "create-only"));
      return factory;
    }

    @Bean
    JpaTransactionManager transactionManager(EntityManagerFactory entities) {
      return new JpaTransactionManager(entities);
    }

    @SagaStep(value = "waited-step", undo = SagaStep.Undoing.NOTHING)
    void confirm(String id) {}

    @EscrowListener(topic = "waited-questions", group = "waited-answers")
    String answer(String question) {
      if (question.equals("fail")) {
        throw new IllegalArgumentException("no answer");
      }
      return question + "!";
    }
  }

  @BeforeAll
  void start(TestServer.Running running) {
    running.server().request("POST", "/api/v1/topics", "{\"name\":\"waited-questions\"}");
    application =
        new SpringApplicationBuilder(Shop.class)
            .web(WebApplicationType.NONE)
            .bannerMode(Banner.Mode.OFF)
            .properties(
                "spring.datasource.url=" + running.postgres().url("waiting_callers"),
                "spring.datasource.hikari.maximum-pool-size=3",
                "escrowmq.client.servers=" + running.address(),
                "escrowmq.client.group=waiting-callers",
                "escrowmq.client.create-tables=always")
            .run();
    sagas = application.getBean(Sagas.class);
    jdbc = new JdbcTemplate(application.getBean(HikariDataSource.class));
  }

  @AfterAll
  void stop() {
    application.close();
  }

  @Test
  void callersAwaitTheSagasThatTheirTransactionsStarted() {
    assertAllCallersSucceed(id -> {
      in(Propagation.REQUIRED, () -> sagas.start(CHECKOUT, id, id));
      return sagas.awaitEnd(CHECKOUT, id, TIMEOUT).orElseThrow().complete();
    });
  }

  @Test
  void callersStartAndAwaitSagas() {
    assertAllCallersSucceed(
        id -> sagas.startAndAwait(CHECKOUT, id, id, TIMEOUT).orElseThrow().complete());
  }

  @Test
  void callersWaitForReplies() {
    assertAllCallersSucceed(id -> questions().request(id, String.class, TIMEOUT).equals(id + "!"));
  }

  @Test
  void callersJoinAllTheirFutures() {
    assertAllCallersSucceed(id -> {
      CompletableFuture<String> reply = questions().requestAsync(id, String.class, TIMEOUT);
      CompletableFuture.allOf(reply).join();
      return reply.join().equals(id + "!");
    });
  }

  @Test
  void callersTakeAConnectionAgainBeforeTheyJoin() {
    assertAllCallersSucceed(id -> {
      CompletableFuture<SagaEnd> end =
          sagas.awaitEndAsync(CHECKOUT, id, TIMEOUT).thenApply(it -> it.orElseThrow());
      in(Propagation.REQUIRED, () -> sagas.start(CHECKOUT, id, id));
      return end.join().complete();
    });
  }

  @Test
  void aStageOnTheFutureReleasesTheConnection() {
    inView(entities -> {
      var end = sagas.awaitEndAsync(CHECKOUT, "staged", TIMEOUT);
      in(Propagation.REQUIRED, () -> sagas.start(CHECKOUT, "staged", "staged"));
      assertThat(isConnected(entities)).isTrue();
      CompletableFuture<?> response = end.whenComplete((_, _) -> {});
      assertThat(isConnected(entities)).isFalse();
      assertThat(response).succeedsWithin(TIMEOUT);
    });
  }

  @Test
  void aScopeWithoutATransactionReturnsItsConnection() {
    inParallel(id ->
        in(
            Propagation.SUPPORTS,
            () -> {
              jdbc.execute("select pg_sleep(0.2)");
              assertThat(questions().request(id, String.class, TIMEOUT)).isEqualTo(id + "!");
              assertThat(jdbc.queryForObject("select 1", Integer.class)).isOne();
            }));
  }

  @Test
  void laterTransactionsKeepTheirIsolationAndReadOnlyMode() {
    inView(entities -> {
      entities.find(Basket.class, "none");
      questions().request("why", String.class, TIMEOUT);
      TransactionTemplate strict =
          new TransactionTemplate(application.getBean(JpaTransactionManager.class));
      strict.setIsolationLevel(Isolation.SERIALIZABLE.value());
      strict.setReadOnly(true);
      String query =
          "select current_setting('transaction_isolation') || current_setting('transaction_read_only')";
      assertThat(strict.<String>execute(_ -> jdbc.queryForObject(query, String.class)))
          .isEqualTo("serializableon");
    });
  }

  @Test
  void aThreadThatUsesItsConnectionCannotWait() {
    Runnable refused =
        () -> {
          assertRefused(() -> sagas.awaitEnd(CHECKOUT, "never", TIMEOUT));
          assertRefused(() -> sagas.awaitEndAsync(CHECKOUT, "never", TIMEOUT).join());
          assertRefused(() -> questions().request("why", String.class, TIMEOUT));
        };
    in(Propagation.REQUIRED, () -> in(Propagation.NOT_SUPPORTED, refused));
    in(
        Propagation.REQUIRED,
        () ->
            TransactionSynchronizationManager.registerSynchronization(
                new TransactionSynchronization() {
                  @Override
                  public void afterCommit() {
                    assertRefused(
                        () -> questions().requestAsync("why", String.class, TIMEOUT).join());
                  }
                }));
    inView(entities -> {
      try (Stream<?> _ =
          entities.createNativeQuery("select generate_series(1, 3)").getResultStream()) {
        refused.run();
      }
      assertThat(questions().request("why", String.class, TIMEOUT)).isEqualTo("why!");
    });
  }

  @Test
  void theFutureOfAReplyReportsTheListenersFailure() {
    assertThatThrownBy(questions().requestAsync("fail", String.class, TIMEOUT)::join)
        .hasCauseInstanceOf(ListenerFailedException.class);
  }

  private static void assertRefused(Runnable wait) {
    assertThatThrownBy(wait::run)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("within a transaction");
  }

  /** Each caller uses its session before the wait, and loads a lazy collection after it. */
  private void assertAllCallersSucceed(Function<String, Boolean> wait) {
    inParallel(id ->
        inView(entities -> {
          Basket created = new Basket();
          created.id = id;
          created.items.add("book");
          in(
              Propagation.REQUIRED,
              () -> {
                entities.persist(created);
                jdbc.execute("select pg_sleep(0.2)");
              });
          entities.clear();
          Basket basket = entities.find(Basket.class, id);

          assertThat(wait.apply(id)).isTrue();

          assertThat(Hibernate.isInitialized(basket.items)).isFalse();
          assertThat(basket.items).containsExactly("book");
        }));
  }

  private static void inParallel(Consumer<String> caller) {
    IntStream.range(0, CALLERS)
        .mapToObj(_ ->
            CompletableFuture.runAsync(
                () -> caller.accept(UUID.randomUUID().toString()), Thread.ofPlatform()::start))
        .toList()
        .forEach(CompletableFuture::join);
  }

  /** Binds an entity manager as {@code OpenEntityManagerInViewInterceptor} does. */
  private void inView(Consumer<EntityManager> request) {
    EntityManagerFactory factory = application.getBean(EntityManagerFactory.class);
    try (EntityManager entities = factory.createEntityManager()) {
      TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(entities));
      request.accept(entities);
    } finally {
      TransactionSynchronizationManager.unbindResource(factory);
    }
  }

  private static boolean isConnected(EntityManager entities) {
    return entities
        .unwrap(SessionImplementor.class)
        .getJdbcCoordinator()
        .getLogicalConnection()
        .isPhysicallyConnected();
  }

  private void in(Propagation propagation, Runnable work) {
    TransactionTemplate scope =
        new TransactionTemplate(application.getBean(JpaTransactionManager.class));
    scope.setPropagationBehavior(propagation.value());
    scope.executeWithoutResult(_ -> work.run());
  }

  private OutgoingMessage questions() {
    return application.getBean(EscrowTemplate.class).to("waited-questions");
  }
}
