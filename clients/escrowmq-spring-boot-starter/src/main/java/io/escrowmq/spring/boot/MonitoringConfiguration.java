package io.escrowmq.spring.boot;

import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.internal.listening.InboxCleaner;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.function.SingletonSupplier;

/** The readiness state, and the meters and endpoints of the outbox, the inbox and the listeners. */
@Configuration(proxyBeanMethods = false)
class MonitoringConfiguration {

  @Bean
  @ConditionalOnMissingBean(value = ApplicationAvailability.class, search = SearchStrategy.CURRENT)
  @ConditionalOnProperty(name = "management.health.escrowmq.enabled", matchIfMissing = true)
  SendReadiness escrowSendReadiness(BeanFactory beans) {
    return new SendReadiness(beans);
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterBinder.class)
  static class WithMeters {
    @Bean
    OutboxMeters escrowOutboxMeters(ObjectProvider<Outbox> outbox) {
      return new OutboxMeters(SingletonSupplier.<Outbox>of(outbox::getObject)::obtain);
    }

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

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass({Endpoint.class, ConditionalOnAvailableEndpoint.class})
  static class WithActuator {
    @Bean
    @ConditionalOnMissingBean
    @ConditionalOnAvailableEndpoint
    EscrowOutboxEndpoint escrowOutboxEndpoint(Outbox outbox) {
      return new EscrowOutboxEndpoint(outbox);
    }

    @Bean
    @ConditionalOnMissingBean
    @ConditionalOnAvailableEndpoint
    EscrowListenersEndpoint escrowListenersEndpoint(EscrowListeners listeners, BeanFactory beans) {
      return new EscrowListenersEndpoint(listeners, beans);
    }

    @Bean
    @ConditionalOnMissingBean
    @ConditionalOnAvailableEndpoint(endpoint = EscrowListenersEndpoint.class)
    EscrowListenersWebExtension escrowListenersWebExtension(EscrowListenersEndpoint endpoint) {
      return new EscrowListenersWebExtension(endpoint);
    }
  }
}
