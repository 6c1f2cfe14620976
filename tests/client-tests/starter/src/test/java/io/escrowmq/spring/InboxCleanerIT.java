package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.receiver.internal.DeliveryHorizonClient;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.listening.InboxCleaner;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** In these tests, the key of an inbox row is its age in days. */
@ExtendWith(TestServer.class)
final class InboxCleanerIT {

  private static final String GROUP = "cleaned";

  static final class PausedListener {
    @EscrowListener(topic = "cleaned-a, cleaned-b", group = GROUP, autoStartup = "false")
    void receive(String text) {}
  }

  private static DataSource inboxWith(int... days) throws SQLException {
    DataSource source =
        new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    new ApplicationDatabase(source).createTables();
    for (int age : days) {
      new JdbcTemplate(source)
          .update(
              "insert into escrow_inbox values (?, ?, ?, null)",
              GROUP,
              age,
              Instant.now().minus(Duration.ofDays(age)).toEpochMilli());
    }
    return source;
  }

  private static List<Integer> rows(DataSource source) {
    return new JdbcTemplate(source)
        .queryForList(
            "select message_key from escrow_inbox where consumer_group = ? order by 1",
            Integer.class,
            GROUP);
  }

  private static InboxCleaner cleaner(
      ApplicationDatabase database, TestServer.Running running, Duration margin) {
    return new InboxCleaner(
        database,
        ServerAddress.of(running.address()),
        () -> List.of(new ListenerState(GROUP, List.of("t"), "", false, "", "")),
        List::of,
        margin);
  }

  @Test
  void anApplicationDeletesRowsUnlessItOptsOut(TestServer.Running running) throws Exception {
    // The shared server may know a relay that keeps batches, which protects two more days of rows.
    DataSource source = inboxWith(0, 5);
    ApplicationContextRunner application =
        new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
            .withBean(DataSource.class, () -> source)
            .withBean(PausedListener.class)
            .withPropertyValues(
                "escrowmq.client.group=cleaned", "escrowmq.client.servers=" + running.address());

    application
        .withPropertyValues("escrowmq.client.inbox.clean=false")
        .run(context ->
            assertThat(context.getBeanProvider(InboxCleaner.class).getIfAvailable()).isNull());
    application
        .withPropertyValues("escrowmq.client.send.without-transaction=direct")
        .run(context -> {
          context.getBean(EscrowTemplate.class).send("cleaned-b", "kept");
          InboxCleaner cleaner = context.getBean(InboxCleaner.class);
          SimpleMeterRegistry meters = new SimpleMeterRegistry();
          context.getBean("escrowInboxMeters", MeterBinder.class).bindTo(meters);
          cleaner.clean();
          cleaner.clean();

          assertThat(cleaner.isRunning()).isTrue();
          assertThat(rows(source)).containsExactly(0);
          assertThat(meters.get("escrowmq.inbox.deleted").functionCounter().count()).isOne();
          ListenerState listener = context.getBean(EscrowListeners.class).states().get(0);
          assertThat(
                  new DeliveryHorizonClient(
                          DefaultOutbox.of(context.getBean(Outbox.class)).client().wire())
                      .oldestAge(listener.group(), listener.topics()))
              .isPositive();
        });
  }

  @Test
  void rowsOfEveryTenantGoOnlyAfterTwoAnswersAndTheMargin(TestServer.Running running)
      throws Exception {
    DataSource first = inboxWith(0, 3, 6, 9);
    DataSource last = inboxWith(9);
    DataSource withoutTable = new DriverManagerDataSource("jdbc:h2:mem:");
    ApplicationDatabase database =
        new ApplicationDatabase(
            new BusinessDatabase(first)
                .withTenants(EscrowTenants.of(Map.of("a", first, "b", withoutTable, "c", last))));
    InboxCleaner cleaner = cleaner(database, running, Duration.ofDays(2));

    cleaner.clean(listener -> Duration.ofDays(5), () -> "");
    cleaner.clean(
        listener -> {
          throw new IllegalStateException("a broker is down");
        },
        () -> "");
    assertThat(rows(first)).hasSize(4);
    cleaner.clean(listener -> Duration.ZERO, () -> "");
    assertThat(rows(first)).containsExactly(0, 3, 6);
    assertThat(rows(last)).isEmpty();
    assertThat(cleaner.failures()).isEqualTo(2);
    cleaner.clean(listener -> Duration.ofDays(3), () -> "");
    assertThat(rows(first)).containsExactly(0, 3);
    assertThatThrownBy(() -> cleaner(database, running, Duration.ofMillis(7)))
        .hasMessageContaining("at least 1h");
  }
}
