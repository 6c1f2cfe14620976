package io.escrowmq.spring.boot;

import io.escrowmq.spring.EscrowListeners;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** Applies {@code escrowmq.client.listener.refuse-renames} before the listeners start. */
@Configuration(proxyBeanMethods = false)
final class GroupRenameConfiguration {

  @Bean
  SmartInitializingSingleton escrowGroupRenames(
      ObjectProvider<EscrowListeners> listeners, Environment environment) {
    return () ->
        Binder.get(environment)
            .bind("escrowmq.client.listener.refuse-renames", Boolean.class)
            .ifBound(refuse -> listeners.ifAvailable(all -> all.setRefuseRenames(refuse)));
  }
}
