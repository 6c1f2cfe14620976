package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.EscrowDeadLetters;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.ListenerDefaults;
import io.escrowmq.spring.OnceInDatabase;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.messages.MessageObservations;
import io.escrowmq.spring.internal.transactions.CommitVerifyingInvoker;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;

/**
 * Creates a container for each listener method.
 *
 * @param beans the application's beans
 * @param template converts payloads and sends replies
 */
public record ListenerFactory(
    ConfigurableBeanFactory beans,
    SharedClient client,
    MessageHandlerMethodFactory methods,
    ObjectProvider<OnceInDatabase> database,
    Supplier<InboxTransactions> transactions,
    MessageObservations observations,
    Supplier<EscrowTemplate> template) {

  /**
   * A bean method with {@link EscrowListener} or {@link EscrowDeadLetters}.
   *
   * @param handlers the {@code EscrowHandler} methods if the listener is a class; {@code method} is
   *     then the first of them
   */
  public record AnnotatedMethod(
      Object bean,
      Method method,
      Optional<EscrowListener> listener,
      Optional<EscrowDeadLetters> deadLetters,
      List<Method> handlers) {

    /** Returns whether the method's effects in the database must happen exactly once. */
    public boolean once() {
      return listener
          .map(it -> it.once() && !it.broadcast())
          .or(() -> deadLetters.map(EscrowDeadLetters::once))
          .orElse(true);
    }
  }

  public ListenerContainer container(AnnotatedMethod one, ListenerDefaults defaults) {
    ListenerConfigReader reader = new ListenerConfigReader(this::resolved, defaults);
    ListenerConfig listenerConfig =
        one.listener()
            .map(listener -> reader.of(listener, one.method()))
            .or(() -> one.deadLetters().map(reader::of))
            .orElseThrow();
    ListenerMethodBinder binder = new ListenerMethodBinder(beans, methods, template);
    boolean batch = listenerConfig.deliveryMode().batch() > 1;
    ListenerMethod method =
        one.handlers().isEmpty()
            ? binder.bind(one.bean(), one.method(), batch)
            : binder.bindHandlers(one.bean(), one.handlers(), batch);
    ListenerBeanResolver beanResolver = new ListenerBeanResolver(beans);
    return new ListenerContainer(
        client,
        new ListenerInvoker(
            listenerConfig,
            method,
            callOf(one, method, listenerConfig),
            new ListenerInvoker.Collaborators(
                observations,
                template,
                beanResolver.interceptors(),
                beanResolver.errorHandler(
                    resolved(one.listener().map(EscrowListener::errorHandler).orElse("")),
                    one.method()))));
  }

  /** Returns the call that uses the transaction of the method for the message's type. */
  private ListenerInvoker.TransactionalCall callOf(
      AnnotatedMethod one, ListenerMethod method, ListenerConfig listenerConfig) {
    List<Method> declared = one.handlers().isEmpty() ? List.of(one.method()) : one.handlers();
    List<HandlerMethodValidator> validators =
        declared.stream().map(it -> HandlerMethodValidator.of(beans, one.bean(), it)).toList();
    OnceInDatabase inbox = one.once() ? database.getIfAvailable() : null;
    List<MethodTransaction> withRow =
        inbox == null
            ? List.of()
            : validators.stream().map(it -> it.transactionWithRow(inbox)).toList();
    if (listenerConfig.deliveryMode().shareTransaction()) {
      TransactionSharing.validate(method, withRow, new ListenerBeanResolver(beans).interceptors());
    }
    if (inbox == null) {
      List<CommitVerifyingInvoker> unfenced =
          validators.stream().map(HandlerMethodValidator::callWithoutRow).toList();
      return (messages, attempt) ->
          unfenced.get(method.handlerIndexOf(messages.get(0))).call(() -> method.call(messages));
    }
    return (messages, attempt) -> {
      MethodTransaction chosen = withRow.get(method.handlerIndexOf(messages.get(0)));
      return transactions.get().call(chosen, method, listenerConfig.group(), messages, attempt);
    };
  }

  private String resolved(String text) {
    try {
      String value = beans.resolveEmbeddedValue(text);
      return value == null ? "" : value.strip();
    } catch (IllegalArgumentException e) {
      throw new SetupException(
          "A listener's annotation refers to a missing property: " + e.getMessage(),
          "Set the property, or give a default in the annotation: ${name:default}.");
    }
  }
}
