package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.internal.defaults.DefaultsWarnings;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.MapPropertySource;

/** Tests which values {@code escrowmq.client.defaults} gives the other settings. */
class VersionedDefaultsTest {
  private final ApplicationContextRunner withoutDatabase =
      new ApplicationContextRunner()
          .withUserConfiguration(DefaultsConfiguration.class, Settings.class);
  private final ApplicationContextRunner withDatabase =
      withoutDatabase.withBean(
          BusinessDatabase.class, () -> new BusinessDatabase(new JdbcDataSource()));

  @EnableConfigurationProperties({EscrowClientProperties.class, EscrowRecoveryProperties.class})
  static class Settings {}

  @Test
  void withoutAVersionNothingChanges() {
    withDatabase.run(context -> {
      assertThat(context.getBean(EscrowClientProperties.class).transactions())
          .isEqualTo(TransactionMode.AUTO);
      assertThat(context.getBean(EscrowRecoveryProperties.class))
          .isEqualTo(new EscrowRecoveryProperties(null, false));
    });
  }

  @Test
  void theNumberOfAYamlFileSelectsTheVersion() {
    withDatabase
        .withInitializer(context ->
            context
                .getEnvironment()
                .getPropertySources()
                .addFirst(new MapPropertySource("yaml", Map.of("escrowmq.client.defaults", 1.2))))
        .run(context -> {
          assertThat(context.getBean(EscrowClientProperties.class).transactions())
              .isEqualTo(TransactionMode.OUTBOX);
          assertThat(context.getBean(EscrowRecoveryProperties.class))
              .isEqualTo(new EscrowRecoveryProperties(Duration.ofHours(24), true));
        });
  }

  @Test
  void aSingleSettingOverridesTheVersionInAnySpelling() {
    withDatabase
        .withPropertyValues("escrowmq.client.defaults=1.2", "escrowmq.client.recovery.keepSent=1h")
        .run(context ->
            assertThat(context.getBean(EscrowRecoveryProperties.class))
                .isEqualTo(new EscrowRecoveryProperties(Duration.ofHours(1), true)));
  }

  @Test
  void anApplicationWithoutADatabaseGetsOnlyTheOtherDefaults() {
    withoutDatabase
        .withPropertyValues("escrowmq.client.defaults=1.2")
        .run(context -> {
          assertThat(context.getBean(EscrowClientProperties.class).transactions())
              .isEqualTo(TransactionMode.AUTO);
          assertThat(context.getEnvironment().getProperty("escrowmq.client.require-primitives"))
              .isEqualTo("true");
        });
  }

  @Test
  void anUnknownVersionIsRefused() {
    withDatabase
        .withPropertyValues("escrowmq.client.defaults=1.3")
        .run(context ->
            assertThat(context)
                .getFailure()
                .hasMessageContainingAll(
                    "'1.3'", "1.0, 1.1, 1.2", "Set escrowmq.client.defaults=1.2"));
  }

  @Test
  void everyDefaultBelongsToASetting() {
    assertThat(DefaultsVersion.latest()).hasToString(DefaultsWarnings.LATEST_VERSION);
    assertThat(DefaultsVersion.latest().defaults())
        .extracting(it -> VersionedDefaults.PREFIX + it.setting())
        .isSubsetOf(UnknownSettings.known());
  }

  @Test
  void aRecurringConditionIsLoggedOnceAndCountedEachTime() {
    withoutDatabase.run(context -> {
      MeterRegistry meters = new SimpleMeterRegistry();
      context.getBean(MeterBinder.class).bindTo(meters);
      long before = DefaultsWarnings.count("require-primitives");
      AtomicInteger logged = new AtomicInteger();
      for (int i = 0; i < 3; i++) {
        DefaultsWarnings.warnOnce(
            "require-primitives", getClass().getName(), () -> "no. " + logged.incrementAndGet());
      }
      assertThat(logged).hasValue(1);
      assertThat(
              meters
                  .get("escrowmq.defaults.warnings")
                  .tag("setting", "require-primitives")
                  .functionCounter()
                  .count())
          .isEqualTo(before + 3.0);
    });
  }
}
