package io.escrowmq.spring.boot;

import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.InboxCleaner;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.defaults.DefaultsWarnings;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** Cleans the inbox if the application opts in, and warns if the application has not decided. */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties(EscrowInboxProperties.class)
class InboxCleanerConfiguration {

  /**
   * Reads the setting here, because ahead-of-time processing would fix a condition at build time.
   */
  @Bean
  @ConditionalOnMissingBean
  @Nullable InboxCleaner escrowInboxCleaner(
      EscrowInboxProperties properties,
      ObjectProvider<BusinessDatabase> databases,
      ObjectProvider<ServerAddress> address,
      EscrowListeners listeners) {
    if (!properties.clean()) {
      return null;
    }
    BusinessDatabase database = databases.getIfAvailable();
    if (database == null) {
      throw new SetupException(
          "escrowmq.client.inbox.clean is true, but the application has no database",
          "Configure a DataSource, or remove the setting.");
    }
    return new InboxCleaner(database, address.getObject(), listeners::states, properties.margin());
  }

  @Bean
  SmartInitializingSingleton escrowInboxGrowthWarning(
      Environment environment, ObjectProvider<InboxCleaner> cleaners, EscrowListeners listeners) {
    return () -> {
      if (!Binder.get(environment).bind("escrowmq.client.inbox.clean", Boolean.class).isBound()
          && cleaners.stream().findAny().isEmpty()
          && listeners.usesInbox()) {
        DefaultsWarnings.warn(
            "inbox.clean",
            "The table escrow_inbox is not cleaned, and grows by about 300 bytes for each message and listener. Set escrowmq.client.inbox.clean=true, or set it to false if you delete the rows yourself (docs/reference/spring-tables.md)");
      }
    };
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterBinder.class)
  static class Meters {
    @Bean
    MeterBinder escrowInboxMeters(ObjectProvider<InboxCleaner> cleaners) {
      return registry ->
          cleaners.ifAvailable(cleaner -> {
            FunctionCounter.builder("escrowmq.inbox.deleted", cleaner, InboxCleaner::deletedRows)
                .description("Inbox rows that this instance has deleted")
                .register(registry);
            FunctionCounter.builder(
                    "escrowmq.inbox.clean.failures", cleaner, InboxCleaner::failures)
                .description("Failures to clean the inbox rows of a group")
                .register(registry);
          });
    }
  }
}
