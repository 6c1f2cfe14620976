package io.escrowmq.spring.boot;

import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.listening.InboxCleaner;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Cleans the inbox of an application with a database. */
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
    BusinessDatabase database = databases.getIfAvailable();
    if (database == null || !properties.clean()) {
      return null;
    }
    return new InboxCleaner(
        new ApplicationDatabase(database),
        address.getObject(),
        listeners::states,
        properties.margin());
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
