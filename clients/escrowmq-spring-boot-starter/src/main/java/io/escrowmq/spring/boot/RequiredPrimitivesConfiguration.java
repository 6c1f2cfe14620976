package io.escrowmq.spring.boot;

import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowTemplate;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Refuses {@code require-primitives} and {@code require-complete-messages} if the application
 * replaces a bean that applies them. The conditions see only the application's beans, because an
 * import precedes the starter's own.
 */
@Configuration(proxyBeanMethods = false)
final class RequiredPrimitivesConfiguration {

  @Bean
  @ConditionalOnBean(value = EscrowTemplate.class, search = SearchStrategy.CURRENT)
  SmartInitializingSingleton escrowOwnTemplateCheck(PayloadConverters payloads) {
    return payloads::onReplacedTemplate;
  }

  @Bean
  @ConditionalOnBean(value = EscrowListeners.class, search = SearchStrategy.CURRENT)
  SmartInitializingSingleton escrowOwnListenersCheck(PayloadConverters payloads) {
    return () -> payloads.onReplaced(EscrowListeners.class);
  }
}
