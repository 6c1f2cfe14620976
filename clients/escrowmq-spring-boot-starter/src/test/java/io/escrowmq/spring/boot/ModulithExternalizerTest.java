package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Outbox;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.Externalized;
import org.springframework.modulith.events.support.EventExternalizerModuleListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The conditions under which events are sent. */
class ModulithExternalizerTest {
  @AutoClose private final Socket unavailableServer = new Socket();
  private final List<Object> offered = new ArrayList<>();

  /** Records the events and selects none, so that no server is needed. */
  private final EventExternalizationConfiguration rules =
      EventExternalizationConfiguration.externalizing()
          .select(event -> !offered.add(event))
          .build();

  @Test
  void anEventOfAChildContextIsSentOnce() {
    ApplicationContextRunner runner =
        new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class));

    runner
        .withBean(EventExternalizationConfiguration.class, () -> rules)
        .run(parent -> runner.withParent(parent).run(child -> child.publishEvent("paid")));

    assertThat(offered).containsExactly("paid");
  }

  @Test
  void besideAnotherExternalizerEventsAreSentOnlyOnRequest() {
    ApplicationContextRunner alone =
        new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
            .withBean(EventExternalizationConfiguration.class, () -> rules);
    ApplicationContextRunner beside =
        alone.withBean(
            EventExternalizerModuleListener.class,
            () ->
                new EventExternalizerModuleListener(
                    EventExternalizationConfiguration.disabled(),
                    (event, target) -> CompletableFuture.completedFuture(event)));

    alone.run(context -> context.publishEvent("alone"));
    alone
        .withPropertyValues("spring.modulith.events.externalization.enabled=false")
        .run(context -> context.publishEvent("disabled"));
    beside.run(context -> context.publishEvent("beside"));
    beside
        .withPropertyValues("escrowmq.modulith.enabled=true")
        .run(context -> context.publishEvent("requested"));

    assertThat(offered).containsExactly("alone", "requested");
  }

  @Externalized("${topics.debits}::#{account()}")
  public record Debited(String account) {}

  @Externalized("${topics.debits}-#{region}::#{account()}")
  public record Closed(String account, String region) {}

  @Test
  void aCaughtRoutingFailureFailsTheTransaction() {
    TransactionTemplate transaction =
        new TransactionTemplate(
            new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .run(context -> {
          Runnable payment =
              () ->
                  assertThatThrownBy(() -> context.publishEvent(new Debited("a")))
                      .hasMessageContaining("topics.debits");
          assertThatThrownBy(() -> transaction.executeWithoutResult(status -> payment.run()))
              .hasMessageContaining("one of its sends has failed");
        });
  }

  /** A comma begins a new transaction. */
  private static final Map<String, Integer> MESSAGES_BY_PROGRAM =
      Map.ofEntries(
          Map.entry("publish", 1),
          Map.entry("publish send", 1),
          Map.entry("send publish", 1),
          Map.entry("publish,send", 1),
          Map.entry("publish publish send send", 2),
          Map.entry("publish send send", 2),
          Map.entry("send,publish,publish,publish", 3),
          Map.entry("publish,send rollBack,send", 1),
          Map.entry("publish,publish rollBack,send send", 2),
          Map.entry("publish,sendAsync", 1),
          Map.entry("sendRejoined,publish", 1),
          Map.entry("publish sendEqual", 2),
          Map.entry("publish sendElsewhere", 2),
          Map.entry("publish rollBack,send", 1),
          Map.entry("publishUndone send", 1));

  /** Without a relay, the rows of the outbox show what was sent. */
  @Test
  void anEventIsRoutedAndSentOnceEvenIfTheApplicationForwardsIt() throws IOException {
    unavailableServer.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    DataSource source = new DriverManagerDataSource("jdbc:h2:mem:events;DB_CLOSE_DELAY=-1");
    JdbcTransactionManager manager = new JdbcTransactionManager(source);
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withPropertyValues(
            "escrowmq.client.servers=127.0.0.1:" + unavailableServer.getLocalPort(),
            "escrowmq.client.send.without-transaction=outbox",
            "escrowmq.client.relay.enabled=false",
            "topics.debits=debits")
        .withBean(DataSource.class, () -> source)
        .withBean(JdbcTransactionManager.class, () -> manager)
        .withBean(
            EventExternalizationConfiguration.class,
            () ->
                EventExternalizationConfiguration.defaults(List.of(""))
                    .mapping(Closed.class, it -> "closed")
                    .build())
        .run(context -> {
          TransactionTemplate transaction = new TransactionTemplate(manager);
          JdbcTemplate jdbc = new JdbcTemplate(source);
          MESSAGES_BY_PROGRAM.forEach((program, messages) -> {
            Debited event = new Debited("ann");
            for (String steps : program.split(",", -1)) {
              transaction.executeWithoutResult(status ->
                  Stream.of(steps.split(" ")).forEach(step -> run(step, event, context, status)));
            }
            assertThat(jdbc.update("delete from escrow_outbox")).as(program).isEqualTo(messages);
          });

          transaction.executeWithoutResult(
              status -> context.publishEvent(new Closed("bob", "north")));
          assertThat(
                  jdbc.queryForObject(
                      "select topic || utf8tostring(properties || body) from escrow_outbox",
                      String.class))
              .startsWith("debits-north")
              .contains("__SHARDINGKEY\1bob")
              .endsWith("closed");
          assertThat(context.getBean(Outbox.class).flush(Duration.ZERO)).isOne();
          assertThat(
                  jdbc.queryForList("select * from escrow_outbox_relay where name <> 'keep-sent'"))
              .isEmpty();
          jdbc.update("delete from escrow_outbox");
        });
  }

  private static void run(
      String step, Debited event, ApplicationContext context, TransactionStatus status) {
    EscrowTemplate messages = context.getBean(EscrowTemplate.class);
    switch (step) {
      case "publish" -> context.publishEvent(event);
      case "send" -> messages.send("debits", event);
      case "sendAsync" ->
          CompletableFuture.runAsync(() -> messages.to("debits").sendAsync(event).join()).join();
      case "sendRejoined" ->
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void afterCompletion(int outcome) {
                  new TransactionTemplate(context.getBean(JdbcTransactionManager.class))
                      .executeWithoutResult(joined -> messages.send("debits", event));
                }
              });
      case "sendEqual" -> messages.send("debits", new Debited(event.account()));
      case "sendElsewhere" -> messages.send("audit", event);
      case "rollBack" -> status.setRollbackOnly();
      case "publishUndone" -> {
        Object savepoint = status.createSavepoint();
        context.publishEvent(event);
        status.rollbackToSavepoint(savepoint);
      }
      default -> throw new IllegalArgumentException(step);
    }
  }
}
