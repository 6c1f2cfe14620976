package io.escrowmq.spring.boot;

import io.escrowmq.spring.OnceInDatabase;
import io.escrowmq.spring.SetupException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** Refuses the setting {@code escrowmq.client.recovery.checkpoints} if it would have no effect. */
@Configuration(proxyBeanMethods = false)
class CheckpointConfiguration {

  @Bean
  SmartInitializingSingleton escrowCheckpointCheck(
      EscrowRecoveryProperties recovery,
      ObjectProvider<OnceInDatabase> databases,
      Environment environment,
      BeanFactory beans) {
    return () -> {
      // The starter's own bean obeys the setting, and stays lazy in an application that only sends.
      boolean obeyed =
          VersionedDefaults.isImplied(environment, "recovery.checkpoints")
              && beans.containsBean("escrowOnceInDatabase");
      if (recovery.checkpoints()
          && !obeyed
          && databases.stream().noneMatch(OnceInDatabase::hasCheckpoints)) {
        throw new SetupException(
            "escrowmq.client.recovery.checkpoints is true, but the application has no database, or its OnceInDatabase bean ignores the setting",
            "Configure a DataSource, call withCheckpoints where that bean is created, or set it to false.");
      }
    };
  }
}
