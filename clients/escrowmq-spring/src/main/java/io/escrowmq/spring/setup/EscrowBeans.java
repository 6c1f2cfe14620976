package io.escrowmq.spring.setup;

import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.EscrowStreams;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.SendInterceptor;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.events.SendingEventListeners;
import io.escrowmq.spring.internal.listening.ListenerRegistry;
import io.escrowmq.spring.internal.messages.PayloadConverter;
import io.escrowmq.spring.internal.sagas.DefaultSagas;
import io.escrowmq.spring.internal.sagas.SagaServices;
import io.escrowmq.spring.internal.streams.TopologyRunner;
import io.escrowmq.spring.internal.template.DefaultEscrowTemplate;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.spring.internal.transactions.WatchedTransactions;
import io.micrometer.observation.ObservationRegistry;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.EventListenerFactory;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;

/** Creates the beans that the Spring Boot starter otherwise declares. */
public final class EscrowBeans {

  private EscrowBeans() {}

  /**
   * Creates an application's outbox, which connects at the first message.
   *
   * @param database the database whose transactions messages join. If it is empty, every send
   *     within a transaction fails, unless the mode is {@code after-commit}
   */
  public static Outbox outbox(
      ServerAddress address, OutboxSettings settings, Optional<BusinessDatabase> database) {
    return DefaultOutbox.create(address, settings, database.map(ApplicationDatabase::new));
  }

  /**
   * Creates the bean through which messages join transactions, for a static {@code @Bean} method.
   */
  public static BeanPostProcessor transactions() {
    return new WatchedTransactions();
  }

  /**
   * Creates the bean that lets transactional event listeners send, for a static {@code @Bean}
   * method.
   */
  public static EventListenerFactory eventListeners() {
    return new SendingEventListeners();
  }

  /** Creates the messaging tables that are missing. */
  public static void createTables(BusinessDatabase database) throws SQLException {
    new ApplicationDatabase(database).createTables();
  }

  /** Creates a template. All templates of an application share one outbox. */
  public static EscrowTemplate template(Outbox outbox, MessageConverter converter) {
    return template(outbox, converter, ObservationRegistry.NOOP, List.of());
  }

  /** Creates a template that records its sends, and calls the interceptors in list order. */
  public static EscrowTemplate template(
      Outbox outbox,
      MessageConverter converter,
      ObservationRegistry registry,
      List<SendInterceptor> interceptors) {
    return new DefaultEscrowTemplate(outbox, converter, registry, interceptors);
  }

  /**
   * Creates a converter that refuses JSON which loses or changes a value.
   *
   * @param own the application's converters, which are consulted first
   * @param json converts all remaining payloads except bytes and text
   */
  public static MessageConverter payloadConverter(
      List<MessageConverter> own, MessageConverter json) {
    return PayloadConverter.of(own, json);
  }

  /** Creates a factory for listener methods whose payloads the converter reads. */
  public static MessageHandlerMethodFactory methodFactory(MessageConverter converter) {
    return PayloadConverter.around(converter).methodFactory();
  }

  /**
   * Creates the {@code EscrowListeners} bean, for a static {@code @Bean} method.
   *
   * @param beans has a {@link ServerAddress}, and an {@code OnceInDatabase} if there is a database
   */
  public static BeanPostProcessor listeners(
      ConfigurableListableBeanFactory beans, MessageConverter converter) {
    PayloadConverter payloads = PayloadConverter.around(converter);
    return new ListenerRegistry(beans, payloads::methodFactory, () -> payloads);
  }

  /** Creates the bean that starts sagas; needs an outbox, a template and a {@code SagaJson}. */
  public static Sagas sagas(ListableBeanFactory beans) {
    return new DefaultSagas(beans);
  }

  /** Creates the bean that serves {@code SagaStep} methods and {@code Saga} beans. */
  public static SmartLifecycle sagaSteps(ConfigurableListableBeanFactory beans) {
    return new SagaServices(beans, _ -> false);
  }

  /** Creates the bean that runs {@code Topology} beans; needs an outbox. */
  public static EscrowStreams streams(ListableBeanFactory beans) {
    return new TopologyRunner(beans, true, _ -> {});
  }
}
