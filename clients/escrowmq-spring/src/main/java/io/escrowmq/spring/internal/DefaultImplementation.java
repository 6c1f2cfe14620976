package io.escrowmq.spring.internal;

import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Implementation;
import io.escrowmq.spring.OnceInDatabase;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.listening.ListenerRegistry;
import io.escrowmq.spring.internal.sagas.StepMethods;
import io.escrowmq.spring.internal.sending.AfterCommitPath;
import io.escrowmq.spring.internal.sending.DatabasePaths;
import io.escrowmq.spring.internal.sending.MessageSender;
import io.escrowmq.spring.internal.sending.NoDatabasePath;
import io.escrowmq.spring.internal.sending.PlainSender;
import io.micrometer.observation.ObservationRegistry;
import java.util.Optional;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;

/** Creates the services behind the API. Listed in {@code META-INF/services}. */
public final class DefaultImplementation implements Implementation {
  @Override
  public Sender sender(
      SharedClient client, OutboxSettings settings, Optional<BusinessDatabase> database) {
    PlainSender plain = new PlainSender(client);
    if (database.isPresent()) {
      return new MessageSender(plain, new DatabasePaths(plain, settings, database.get()), settings);
    }
    boolean afterCommit = settings.transactions() == TransactionMode.AFTER_COMMIT;
    return new MessageSender(
        plain, afterCommit ? new AfterCommitPath(plain) : new NoDatabasePath(), settings);
  }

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
