package io.escrowmq.spring.boot;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.OutgoingMessage;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.internal.messages.ExternalizedEvents;
import io.escrowmq.spring.internal.transactions.FailedSendVeto;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.core.env.Environment;
import org.springframework.expression.Expression;
import org.springframework.expression.ParserContext;
import org.springframework.expression.spel.SpelEvaluationException;
import org.springframework.expression.spel.SpelMessage;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.messaging.Message;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.RoutingTarget;
import org.springframework.util.ClassUtils;
import org.springframework.util.ConcurrentLruCache;
import org.springframework.util.function.SingletonSupplier;

/**
 * Sends the events that Spring Modulith selects for externalization. The listener is synchronous,
 * so a message joins the publishing transaction, and needs no entry in Modulith's publication
 * registry. Thread-safe.
 */
final class ModulithExternalizer implements ApplicationListener<ApplicationEvent> {
  private static final Logger log = LoggerFactory.getLogger(ModulithExternalizer.class);
  private static final int MAX_CACHED_EXPRESSIONS = 256;

  /** The beans through which Modulith's own integrations, such as that for Kafka, send events. */
  private static final List<String> OTHER_EXTERNALIZERS =
      List.of(
          "org.springframework.modulith.events.support.DelegatingEventExternalizer",
          "org.springframework.modulith.events.support.EventExternalizerModuleListener",
          "org.springframework.modulith.events.support.OutboxEventExternalizerFactory");

  private final Supplier<Optional<EventExternalizationConfiguration>> configuration;
  private final Supplier<EscrowTemplate> template;
  private final Environment environment;
  private final boolean explicit;
  private final Set<Class<?>> reported = ConcurrentHashMap.newKeySet();
  private final StandardEvaluationContext context = new StandardEvaluationContext();
  private final ConcurrentLruCache<String, Expression> expressions =
      new ConcurrentLruCache<>(
          MAX_CACHED_EXPRESSIONS,
          text ->
              new SpelExpressionParser().parseExpression(text, ParserContext.TEMPLATE_EXPRESSION));

  /** Creates the listener. No bean is resolved before the first event. */
  ModulithExternalizer(ConfigurableListableBeanFactory beans, Environment environment) {
    this.environment = environment;
    this.explicit = environment.containsProperty("escrowmq.modulith.enabled");
    this.configuration =
        SingletonSupplier.of(() ->
            !explicit && hasOtherExternalizer(beans)
                ? Optional.<EventExternalizationConfiguration>empty()
                : Optional.of(configurationIn(beans)))
            ::obtain;
    this.template = beans.getBeanProvider(EscrowTemplate.class)::getObject;
    context.setBeanResolver(new BeanFactoryResolver(beans));
  }

  private static boolean hasOtherExternalizer(ConfigurableListableBeanFactory beans) {
    ClassLoader loader = beans.getBeanClassLoader();
    List<String> others =
        OTHER_EXTERNALIZERS.stream()
            .filter(type -> ClassUtils.isPresent(type, loader))
            .flatMap(type ->
                Stream.of(
                    beans.getBeanNamesForType(
                        ClassUtils.resolveClassName(type, loader), true, false)))
            .toList();
    if (!others.isEmpty()) {
      log.info(
          "@Externalized events are left to {}; set escrowmq.modulith.enabled=true to send them"
              + " to EscrowMQ too",
          others);
    }
    return !others.isEmpty();
  }

  /** Falls back to Modulith's defaults, because only its module events-core declares the bean. */
  private static EventExternalizationConfiguration configurationIn(BeanFactory beans) {
    return beans
        .getBeanProvider(EventExternalizationConfiguration.class)
        .getIfAvailable(() ->
            EventExternalizationConfiguration.defaults(
                    AutoConfigurationPackages.has(beans)
                        ? AutoConfigurationPackages.get(beans)
                        : List.of(""))
                .build());
  }

  @Override
  public boolean supportsAsyncExecution() {
    return false;
  }

  @Override
  public void onApplicationEvent(ApplicationEvent published) {
    Object event =
        published instanceof PayloadApplicationEvent<?> wrapper ? wrapper.getPayload() : published;
    if (!event.getClass().getName().startsWith("org.springframework.")) {
      configuration
          .get()
          .filter(rules -> rules.supports(event))
          .ifPresent(
              rules -> FailedSendVeto.run(() -> send(event, rules), SendFailedException::new));
    }
  }

  private void send(Object event, EventExternalizationConfiguration rules) {
    RoutingTarget target = rules.determineTarget(event);
    Object payload = rules.map(event);
    OutgoingMessage message = template.get().to(topicOf(target.getTarget(), event, payload));
    // As in Modulith, a key is an expression only if it begins with one.
    Optional.ofNullable(target.getKey())
        .map(key -> key.startsWith("#{") ? evaluate(key, event, payload) : key)
        .filter(key -> !key.isEmpty())
        .ifPresent(message::orderingKey);
    Message<?> content =
        payload instanceof Message<?> given
            ? given
            : MessageBuilder.withPayload(payload).copyHeaders(rules.getHeadersFor(payload)).build();
    if (explicit) {
      message.send(content);
      return;
    }
    if (reported.add(event.getClass())) {
      log.warn(
          "The starter sends {} to {}. If the application forwards these events too, they can arrive"
              + " twice: set escrowmq.modulith.enabled to false in that case, and otherwise to true",
          event.getClass().getName(),
          message.topic());
    }
    ExternalizedEvents.externalize(content, () -> message.send(content));
  }

  private String topicOf(String target, Object event, Object payload) {
    // Modulith's default target is the end of the class name, which is not a valid topic name.
    if (("." + event.getClass().getName()).endsWith("." + target)) {
      return target.replace('.', '-').replace('$', '-');
    }
    String text = environment.resolveRequiredPlaceholders(target);
    // A router's literal target is never evaluated, because it may contain data.
    String topic =
        target.startsWith("#{") || target.startsWith("${") ? evaluate(text, event, payload) : text;
    if (topic.isEmpty()) {
      throw new IllegalArgumentException(
          "the target %s of %s is null or empty: it must yield a topic"
              .formatted(target, event.getClass().getName()));
    }
    return topic;
  }

  /** Evaluates on the mapped event, as Modulith does, or on the original if a member is missing. */
  private String evaluate(String text, Object event, Object payload) {
    try {
      return Objects.toString(expressions.get(text).getValue(context, payload), "");
    } catch (SpelEvaluationException e) {
      if (e.getMessageCode() != SpelMessage.METHOD_NOT_FOUND
          && e.getMessageCode() != SpelMessage.PROPERTY_OR_FIELD_NOT_READABLE) {
        throw e;
      }
      return Objects.toString(expressions.get(text).getValue(context, event), "");
    }
  }
}
