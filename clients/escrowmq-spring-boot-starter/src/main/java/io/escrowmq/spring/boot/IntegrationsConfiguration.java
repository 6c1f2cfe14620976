package io.escrowmq.spring.boot;

import io.escrowmq.spring.EscrowTopic;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.internal.client.DeclaredTopics;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.spring.setup.CoroutineSends;
import org.springframework.aop.Advisor;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;
import org.springframework.modulith.events.EventExternalizationConfiguration;

/** The beans for declared topics, Flyway, Spring Modulith and Kotlin coroutines. */
@Configuration(proxyBeanMethods = false)
class IntegrationsConfiguration {
  @Bean
  @ConditionalOnMissingBean
  DeclaredTopics escrowDeclaredTopics(Outbox outbox, ObjectProvider<EscrowTopic> topics) {
    return new DeclaredTopics(DefaultOutbox.of(outbox).client(), topics.stream().toList());
  }

  @Bean
  @ConditionalOnClass(name = "org.flywaydb.core.Flyway")
  static BeanPostProcessor escrowFlywayLocationSelector() {
    return new FlywayLocationSelector();
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(EventExternalizationConfiguration.class)
  @ConditionalOnBooleanProperty(
      name = {"spring.modulith.events.externalization.enabled", "escrowmq.modulith.enabled"},
      matchIfMissing = true)
  static class WithModulith {
    // A parent context's listener also receives the events of its children.
    @Bean
    @ConditionalOnMissingBean
    ModulithExternalizer escrowModulithExternalizer(
        ConfigurableListableBeanFactory beans, Environment environment) {
      return new ModulithExternalizer(beans, environment);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "kotlinx.coroutines.reactor.ReactorContext")
  static class WithCoroutines {
    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static Advisor escrowCoroutineSends() {
      return CoroutineSends.advisor();
    }
  }
}
