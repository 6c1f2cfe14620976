package io.escrowmq.spring.boot;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.OutgoingMessage;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.transactions.FailedSendVeto;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.core.env.Environment;
import org.springframework.core.type.filter.AnnotationTypeFilter;
import org.springframework.expression.Expression;
import org.springframework.expression.ParserContext;
import org.springframework.expression.spel.SpelEvaluationException;
import org.springframework.expression.spel.SpelMessage;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.messaging.Message;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.Externalized;
import org.springframework.modulith.events.RoutingTarget;
import org.springframework.util.ClassUtils;
import org.springframework.util.ConcurrentLruCache;
import org.springframework.util.function.SingletonSupplier;

/**
 * Sends the events that Spring Modulith selects for externalization. The listener is synchronous,
 * so a message joins the publishing transaction, and needs no entry in Modulith's publication
 * registry. Thread-safe.
 *
 * <p>An application with such events must set {@code escrowmq.modulith.enabled}, because its own
 * code may forward them too.
 */
final class ModulithExternalizer
    implements ApplicationListener<ApplicationEvent>, SmartInitializingSingleton {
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
  private final BeanFactory beans;
  private final StandardEvaluationContext context = new StandardEvaluationContext();
  private final ConcurrentLruCache<String, Expression> expressions =
      new ConcurrentLruCache<>(
          MAX_CACHED_EXPRESSIONS,
          text ->
              new SpelExpressionParser().parseExpression(text, ParserContext.TEMPLATE_EXPRESSION));

  /** Creates the listener. No bean is resolved before the first event. */
  ModulithExternalizer(ConfigurableListableBeanFactory beans, Environment environment) {
    this.environment = environment;
    this.beans = beans;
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

  /** Finds annotated events at the start; an event that other rules select fails when published. */
  @Override
  public void afterSingletonsInstantiated() {
    if (!explicit && AutoConfigurationPackages.has(beans) && configuration.get().isPresent()) {
      var scanner = new ClassPathScanningCandidateComponentProvider(false, environment);
      scanner.addIncludeFilter(new AnnotationTypeFilter(Externalized.class));
      for (String name : AutoConfigurationPackages.get(beans)) {
        scanner.findCandidateComponents(name).forEach(it -> requireSetting(it.getBeanClassName()));
      }
    }
  }

  private void requireSetting(@Nullable String eventClass) {
    if (!explicit) {
      throw new SetupException(
          eventClass + " is externalized, but escrowmq.modulith.enabled is not set",
          "Set it to true to have the starter send such events, or to false if the application's"
              + " own code forwards them.");
    }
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
    requireSetting(event.getClass().getName());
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
    message.send(content);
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
