package io.escrowmq.kitchen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.EscrowTenants;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.NextStep;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.ReceiveErrorHandler;
import io.escrowmq.spring.TestServer;
import io.escrowmq.spring.TransactionSharingInterceptor;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Listeners with {@code shareTransaction} on PostgreSQL. Their messages wait before they start. */
@ExtendWith(TestServer.class)
@Tag("campaign")
final class SharedTransactionsIT {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

  /** The name of the test's topic, group and schema. */
  private final String name = "shared" + System.identityHashCode(this);

  private TestServer.Running running;
  private DataSource source;
  private JdbcTemplate sql;

  @FunctionalInterface
  interface Body {
    void run(String text, IncomingMessage message) throws Exception;
  }

  record Unordered(Body body) {
    @EscrowListener(topic = "${name}", group = "${name}", shareTransaction = true, backOff = "1s")
    void receive(String text, IncomingMessage message) throws Exception {
      body.run(text, message);
    }
  }

  record Ordered(Body body) {
    @EscrowListener(topic = "${name}", group = "${name}", shareTransaction = true, ordered = true)
    void receive(String text, IncomingMessage message) throws Exception {
      body.run(text, message);
    }
  }

  record Booked(String topic, String text) {}

  record Forwarder(EscrowTemplate messages) {
    @TransactionalEventListener
    void on(Booked event) {
      messages.send(event.topic(), event.text());
    }
  }

  static final class WithoutInbox {
    @EscrowListener(topic = "t", group = "g", shareTransaction = true, once = false)
    void receive(String text) {}
  }

  @Entity(name = "account")
  static class Account {
    @Id int id;
    int cents;
  }

  /** Selects the tenant that the first letter of a message names. */
  static final class TenantInterceptor implements TransactionSharingInterceptor {
    @Override
    public String sharingKey(String group, IncomingMessage message) {
      return Character.toString(message.body()[0]);
    }

    @Override
    public Object intercept(String group, List<IncomingMessage> messages, Callable<Object> listener)
        throws Exception {
      TENANT.set(sharingKey(group, messages.get(0)));
      try {
        return listener.call();
      } finally {
        TENANT.remove();
      }
    }
  }

  @BeforeEach
  void connect(TestServer.Running server) throws Exception {
    running = server;
    source = database(name);
    sql = new JdbcTemplate(source);
  }

  private DataSource database(String schema) throws Exception {
    DataSource created = new DriverManagerDataSource(running.postgres().url(schema));
    new ApplicationDatabase(created).createTables();
    new JdbcTemplate(created)
        .execute(
            "create table booking (id serial, text text, tx bigint default txid_current());"
                + "create table account (id int primary key, cents int);"
                + "insert into account values (1, 0), (2, 0)");
    return created;
  }

  private ApplicationContextRunner application(Object listener) {
    return application(listener, new JdbcTransactionManager(source));
  }

  private ApplicationContextRunner application(
      Object listener, PlatformTransactionManager manager) {
    return new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withBean(DataSource.class, () -> source)
        .withBean(PlatformTransactionManager.class, () -> manager)
        .withBean("listener", Object.class, () -> listener)
        .withPropertyValues(
            "name=" + name,
            "escrowmq.client.group=" + name,
            "escrowmq.client.servers=" + running.address(),
            "escrowmq.client.listener.auto-startup=false",
            "escrowmq.client.send.without-transaction=direct");
  }

  private void deliver(ApplicationContext context, String... texts) {
    Stream.of(texts)
        .forEach(
            text -> context.getBean(EscrowTemplate.class).to(name).orderingKey("one").send(text));
    context.getBean(EscrowListeners.class).resume(name);
  }

  private void book(String text) {
    sql.update("insert into booking (text) values (?)", text);
  }

  /** Waits for the bookings, and returns the texts of each transaction. */
  private static List<String> transactions(DataSource database, int bookings) {
    JdbcTemplate jdbc = new JdbcTemplate(database);
    await()
        .atMost(TIMEOUT)
        .until(() -> jdbc.queryForList("select id from booking").size() >= bookings);
    return jdbc.queryForList(
        "select string_agg(text, ' ' order by id) from booking group by tx order by tx",
        String.class);
  }

  @Test
  void waitingMessagesShareOnAVirtualThreadAndALoneMessageDoesNotWait() {
    List<String> threads = new CopyOnWriteArrayList<>();
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    ObservationRegistry observations = ObservationRegistry.create();
    observations.observationConfig().observationHandler(new DefaultMeterObservationHandler(meters));
    Body body =
        (text, message) -> {
          threads.add(Thread.currentThread().toString());
          book(text);
        };
    sql.execute("create schema " + name + "_tables");
    application(new Unordered(body))
        .withBean(ObservationRegistry.class, () -> observations)
        .withPropertyValues(
            "spring.threads.virtual.enabled=true",
            "escrowmq.client.schema=" + name + "_tables",
            "escrowmq.client.create-tables=always")
        .run(context -> {
          deliver(context, "a", "b", "c");
          assertThat(transactions(source, 3)).containsExactly("a", "b c");
          deliver(context, "d");
          assertThat(transactions(source, 4)).containsExactly("a", "b c", "d");
        });

    assertThat(threads).hasSize(4).allMatch(it -> it.startsWith("VirtualThread"));
    assertThat(meters.get("escrowmq.receive").timer().count()).isEqualTo(4);
    assertThat(
            sql.queryForList(
                "select * from "
                    + name
                    + "_tables.escrow_inbox where consumer_group not like '_LISTENER%'"))
        .hasSize(4);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTheFailingMessageLosesAnAttempt(boolean ordered) {
    Body body =
        (text, message) -> {
          book(text + message.attempt());
          if (text.equals("b") && message.attempt() == 1) {
            sql.execute("rollback; select 1"); // the method returns normally
          }
        };
    application(ordered ? new Ordered(body) : new Unordered(body))
        .run(context -> {
          deliver(context, "a", "b", "c");
          if (ordered) {
            assertThat(transactions(source, 3)).containsExactly("a1", "b2", "c1");
          } else {
            assertThat(transactions(source, 3)).containsExactlyInAnyOrder("a1", "b2", "c1");
          }
        });
  }

  @Test
  void aFailureAfterTheCommitAffectsOnlyItsMessage() {
    List<String> events = new CopyOnWriteArrayList<>();
    Body body =
        (text, message) -> {
          book(text);
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                  if (text.equals("b")) {
                    throw new IllegalStateException("no mail");
                  }
                  events.add("mail " + text);
                }

                @Override
                public void afterCompletion(int status) {
                  events.add("end " + text);
                }
              });
        };
    ReceiveErrorHandler errors =
        error -> {
          events.add("failed " + Character.toString(error.message().body()[0]));
          return NextStep.DONE;
        };
    application(new Unordered(body))
        .withBean(ReceiveErrorHandler.class, () -> errors)
        .run(context -> {
          deliver(context, "a", "b", "c");
          assertThat(transactions(source, 3)).containsExactly("a", "b", "c");
        });

    assertThat(events).containsExactly("mail a", "end a", "end b", "failed b", "mail c", "end c");
  }

  /** Its message would follow those of later calls, and get an id that the last call derives. */
  @Test
  void anEventListenerThatSendsWithTheCommitStopsTheSharing() {
    AtomicReference<ApplicationContext> events = new AtomicReference<>();
    Body body =
        (text, _) -> {
          book(text);
          events.get().publishEvent(new Booked(name + "_booked", text));
        };
    application(new Ordered(body))
        .withBean(Forwarder.class)
        .withPropertyValues(
            "escrowmq.client.send.without-transaction=refuse",
            "escrowmq.client.create-tables=always")
        .run(context -> {
          events.set(context);
          new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
              .executeWithoutResult(_ ->
                  Stream.of("a", "b", "c")
                      .forEach(
                          context.getBean(EscrowTemplate.class).to(name).orderingKey("one")::send));
          context.getBean(Outbox.class).flush(TIMEOUT);
          context.getBean(EscrowListeners.class).resume(name);

          assertThat(transactions(source, 3)).containsExactly("a", "b", "c");
        });
  }

  @Test
  void aDeadlockCostsNoAttempt() {
    CountDownLatch bothLocked = new CountDownLatch(2);
    Body body =
        (text, message) -> {
          sql.execute(
              "set local deadlock_timeout = 10; update account set cents = cents + 1 where id = "
                  + text);
          book("attempt" + message.attempt());
          if (!text.equals("0")) {
            bothLocked.countDown();
            assertThat(bothLocked.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
          }
        };
    application(new Unordered(body))
        .run(context -> {
          deliver(context, "0", "0"); // the first call runs alone
          transactions(source, 2);
          context.getBean(EscrowListeners.class).pause(name);
          // The first transaction locks account 1 and then 2; the second locks 2 and then 1.
          deliver(context, ("1".repeat(15) + "221").split("", 0));
          assertThat(transactions(source, 20))
              .hasSizeGreaterThan(4)
              .noneMatch(it -> it.contains("attempt2"));
          assertThat(sql.queryForList("select cents from account order by id", Integer.class))
              .containsExactly(16, 2);
        });
  }

  @Test
  void eachTenantOfARoutingDataSourceWithoutDefaultGetsItsOwnMessages() throws Exception {
    Map<Object, Object> tenants = Map.of("a", source, "b", database(name + "b"));
    AbstractRoutingDataSource routing =
        new AbstractRoutingDataSource() {
          @Override
          protected Object determineCurrentLookupKey() {
            return TENANT.get();
          }
        };
    routing.setTargetDataSources(tenants);
    routing.initialize();
    source = routing;
    sql = new JdbcTemplate(routing);
    Unordered listener = new Unordered((text, message) -> book(text));

    ApplicationContextRunner application =
        application(listener)
            .withBean(
                EscrowTenants.class,
                () ->
                    EscrowTenants.of(
                        Map.of(
                            "a",
                            (DataSource) tenants.get("a"),
                            "b",
                            (DataSource) tenants.get("b"))));

    application.run(
        context -> assertThat(context).getFailure().hasStackTraceContaining("different tenants"));
    application
        .withBean(TenantInterceptor.class)
        .run(context -> {
          deliver(context, "a0", "a1", "b1", "a2", "b2");
          assertThat(transactions((DataSource) tenants.get("a"), 3)).containsExactly("a0", "a1 a2");
          assertThat(transactions((DataSource) tenants.get("b"), 2)).containsExactly("b1 b2");
          assertThat(context.getBean(EscrowListeners.class).problems()).isEmpty();
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void jpaLosesNoUpdate(boolean inCallback) {
    LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
    factory.setDataSource(source);
    factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    factory.setManagedTypes(PersistenceManagedTypes.of(Account.class.getName()));
    factory.afterPropertiesSet();
    EntityManager entities =
        SharedEntityManagerCreator.createSharedEntityManager(factory.getObject());
    Body body =
        (text, message) -> {
          book(text + message.attempt());
          sql.update("update account set cents = cents + 100");
          Account account = entities.find(Account.class, 1);
          if (inCallback) {
            TransactionSynchronizationManager.registerSynchronization(
                new TransactionSynchronization() {
                  @Override
                  public void beforeCommit(boolean readOnly) {
                    account.cents++;
                  }
                });
          } else {
            account.cents++;
          }
        };
    application(new Unordered(body), new JpaTransactionManager(factory.getObject()))
        .run(context -> {
          deliver(context, "a", "b", "c");
          assertThat(transactions(source, 3))
              .isEqualTo(inCallback ? List.of("a1", "b1", "c1") : List.of("a1", "b1 c1"));
          assertThat(sql.queryForObject("select cents from account where id = 1", Integer.class))
              .isEqualTo(303);
        });
    factory.destroy();
  }

  @Test
  void aListenerWithoutTheInboxIsRefused() {
    application(new WithoutInbox())
        .run(context ->
            assertThat(context).getFailure().hasStackTraceContaining("without the inbox"));
  }

  @ParameterizedTest
  @ExtendWith(OutputCaptureExtension.class)
  @CsvSource({
    "a, insert into entry values (1), deferrable",
    "c, insert into entry values (1), deferrable",
    "c, create temporary table staging (id int) on commit drop, temporary"
  })
  void stateThatLastsUntilTheCommitStopsSharing(
      String when, String statement, String reason, CapturedOutput log) {
    sql.execute("create table entry (account int references account initially deferred)");
    Body body =
        (text, message) -> {
          book(text + message.attempt());
          if (text.equals(when)) {
            sql.execute(statement);
          }
        };
    application(new Ordered(body))
        .run(context -> {
          deliver(context, "a", "b", "c", "d");
          assertThat(transactions(source, 4)).containsExactly("a1", "b1", "c1", "d1");
        });

    assertThat(log.getAll()).containsOnlyOnce("stops sharing").contains(reason);
  }
}
