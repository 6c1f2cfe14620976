package io.escrowmq.spring.boot;

import io.escrowmq.spring.Outbox;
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

/** The beans that report whether the application can send, and which committed messages wait. */
@Configuration(proxyBeanMethods = false)
class SendMonitoringConfiguration {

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
  }
}
