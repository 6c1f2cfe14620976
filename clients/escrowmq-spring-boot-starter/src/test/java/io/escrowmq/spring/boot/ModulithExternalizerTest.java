package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.SetupException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.Externalized;
import org.springframework.modulith.events.support.EventExternalizerModuleListener;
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
        .withPropertyValues("escrowmq.modulith.enabled=true")
        .run(context -> {
          Runnable payment =
              () ->
                  assertThatThrownBy(() -> context.publishEvent(new Debited("a")))
                      .hasMessageContaining("topics.debits");
          assertThatThrownBy(() -> transaction.executeWithoutResult(status -> payment.run()))
              .hasMessageContaining("one of its sends has failed");
        });
  }

  @Test
  void anApplicationWithAnnotatedEventsMustSayWhoSendsThem() {
    ApplicationContextRunner application = inPackage(Debited.class.getPackageName());

    application.run(context ->
        assertThat(context)
            .getFailure()
            .isInstanceOf(SetupException.class)
            .hasMessageContaining("is externalized, but escrowmq.modulith.enabled is not set"));
    for (boolean enabled : List.of(true, false)) {
      application
          .withPropertyValues("escrowmq.modulith.enabled=" + enabled)
          .run(context -> assertThat(context).hasNotFailed());
    }
    inPackage("io.escrowmq.light").run(context -> assertThat(context).hasNotFailed());
  }

  @Test
  void anEventThatOtherRulesSelectNeedsTheSettingToo() {
    inPackage("io.escrowmq.light")
        .withBean(
            EventExternalizationConfiguration.class,
            () ->
                EventExternalizationConfiguration.externalizing()
                    .selectByType(String.class)
                    .build())
        .run(context ->
            assertThatThrownBy(() -> context.publishEvent("paid"))
                .hasMessageContaining("escrowmq.modulith.enabled is not set"));
  }

  private static ApplicationContextRunner inPackage(String name) {
    return new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withInitializer(context ->
            AutoConfigurationPackages.register(
                (BeanDefinitionRegistry) context.getBeanFactory(), name));
  }

  /** Without a relay, the rows of the outbox show what was sent. */
  @Test
  void anEventIsRoutedAndJoinsItsTransaction() throws IOException {
    unavailableServer.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    DataSource source = new DriverManagerDataSource("jdbc:h2:mem:events;DB_CLOSE_DELAY=-1");
    JdbcTransactionManager manager = new JdbcTransactionManager(source);
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withPropertyValues(
            "escrowmq.client.servers=127.0.0.1:" + unavailableServer.getLocalPort(),
            "escrowmq.client.send.without-transaction=outbox",
            "escrowmq.client.relay.enabled=false",
            "escrowmq.modulith.enabled=true",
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
          transaction.executeWithoutResult(status -> {
            context.publishEvent(new Debited("ann"));
            status.setRollbackOnly();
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
}
