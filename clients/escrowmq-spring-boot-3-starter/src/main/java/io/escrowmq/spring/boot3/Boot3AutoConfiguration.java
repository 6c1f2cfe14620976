package io.escrowmq.spring.boot3;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaJson;
import io.escrowmq.spring.boot.ApplicationHealth;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import io.escrowmq.spring.boot.JsonPayloads;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.messaging.converter.MappingJackson2MessageConverter;

/**
 * Adds the beans that are specific to Spring Boot 3.5; {@link EscrowAutoConfiguration} provides all
 * others.
 */
@AutoConfiguration(before = EscrowAutoConfiguration.class)
public class Boot3AutoConfiguration {

  @Bean
  @ConditionalOnMissingBean
  JsonPayloads escrowJsonPayloads(ObjectProvider<ObjectMapper> json) {
    MappingJackson2MessageConverter converter = new MappingJackson2MessageConverter();
    json.ifAvailable(converter::setObjectMapper);
    return new JsonPayloads(converter);
  }

  /** The Jackson 2 configuration for sagas. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(Saga.class)
  static class WithSagas {
    @Bean
    @Lazy
    @ConditionalOnMissingBean
    SagaJson escrowSagaJson(ObjectProvider<ObjectMapper> json) {
      return SagaJson.of(json.getIfAvailable(ObjectMapper::new));
    }
  }

  /** For applications with health indicators. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
  static class WithHealth {

    @Bean
    @ConditionalOnMissingBean(name = "escrowmqHealthIndicator")
    @ConditionalOnEnabledHealthIndicator("escrowmq")
    HealthIndicator escrowmqHealthIndicator(BeanFactory beans) {
      return () -> {
        ApplicationHealth found = ApplicationHealth.of(beans);
        return Health.status(found.status()).withDetails(found.details()).build();
      };
    }
  }
}
