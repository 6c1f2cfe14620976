package io.escrowmq.spring.internal;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Implementation;
import io.escrowmq.spring.OnceInDatabase;
import io.escrowmq.spring.internal.listening.ListenerRegistry;
import io.escrowmq.spring.internal.sagas.StepMethods;
import io.micrometer.observation.ObservationRegistry;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;

/** Creates the services behind the API. Listed in {@code META-INF/services}. */
public final class DefaultImplementation implements Implementation {
  @Override
  public Listeners listeners(
      Supplier<MessageHandlerMethodFactory> methods,
      ObjectProvider<OnceInDatabase> database,
      Supplier<ObservationRegistry> registry,
      Supplier<EscrowTemplate> template) {
    return new ListenerRegistry(methods, database, registry, template);
  }

  @Override
  public Steps steps(ConfigurableListableBeanFactory beans) {
    return new StepMethods(beans);
  }
}
