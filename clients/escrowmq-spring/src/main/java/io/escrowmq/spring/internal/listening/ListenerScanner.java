package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.Confirm;
import io.escrowmq.spring.EscrowDeadLetters;
import io.escrowmq.spring.EscrowHandler;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.OnRebuild;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.Undo;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Collects the listeners of an application's beans, and reports those that cannot receive.
 * Thread-safe.
 */
public final class ListenerScanner {

  private static final Logger log = LoggerFactory.getLogger(ListenerScanner.class);

  private static final List<Class<? extends Annotation>> LISTENERS =
      List.of(EscrowListener.class, EscrowDeadLetters.class);
  private static final List<Class<? extends Annotation>> HANDLERS = List.of(EscrowHandler.class);
  private static final List<Class<? extends Annotation>> REBUILDS = List.of(OnRebuild.class);
  private static final List<Class<? extends Annotation>> STEPS =
      List.of(SagaStep.class, Undo.class, Confirm.class);

  private final Map<String, List<AnnotatedMethod>> byBean = new LinkedHashMap<>();
  private final List<String> problems = new ArrayList<>();
  private boolean complete;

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
          .orElseGet(() -> deadLetters.orElseThrow().once());
    }
  }

  /** Collects the listeners of a bean, unless another instance of that bean has been collected. */
  public void add(Object bean, String name) {
    List<AnnotatedMethod> found = listenersOf(bean);
    if (!found.isEmpty()) {
      register(bean instanceof FactoryBean ? "&" + name : originalName(name), found);
    }
  }

  private synchronized void register(String name, List<AnnotatedMethod> found) {
    if (byBean.putIfAbsent(name, found) == null && complete) {
      String problem =
          "The bean %s was created after the listeners had started, so %s receives nothing. Make the bean a singleton that is not lazy"
              .formatted(name, found.get(0).method());
      log.error(problem);
      problems.add(problem);
    }
  }

  private static String originalName(String name) {
    return ScopedProxyUtils.isScopedTarget(name)
        ? ScopedProxyUtils.getOriginalBeanName(name)
        : name;
  }

  private static List<AnnotatedMethod> listenersOf(Object bean) {
    Class<?> type = AopUtils.getTargetClass(bean);
    List<AnnotatedMethod> found = new ArrayList<>();
    for (Method method : methodsWith(LISTENERS, type)) {
      found.add(
          new AnnotatedMethod(
              bean,
              method,
              annotationOf(method, EscrowListener.class),
              annotationOf(method, EscrowDeadLetters.class),
              List.of()));
    }
    List<Method> handlers = List.copyOf(methodsWith(HANDLERS, type));
    Optional<EscrowListener> onClass = annotationOf(type, EscrowListener.class);
    if (handlers.isEmpty() != onClass.isEmpty()) {
      throw new SetupException(
          type.getName()
              + (handlers.isEmpty()
                  ? " has @EscrowListener, but no @EscrowHandler method"
                  : " has @EscrowHandler methods, but no @EscrowListener"),
          "Put @EscrowListener on the class, and @EscrowHandler on the method for each payload type.");
    }
    if (onClass.isPresent()) {
      found.add(new AnnotatedMethod(bean, handlers.get(0), onClass, Optional.empty(), handlers));
    }
    return found;
  }

  /** Returns the methods with {@link SagaStep}, {@link Undo} or {@link Confirm}. */
  public static Set<Method> stepMethodsOf(Class<?> type) {
    return methodsWith(STEPS, type);
  }

  static Set<Method> rebuildMethodsOf(Class<?> type) {
    return methodsWith(REBUILDS, type);
  }

  /** Returns all methods that the library calls. */
  static Set<Method> annotatedMethodsOf(Class<?> type) {
    return methodsWith(
        Stream.of(LISTENERS, HANDLERS, STEPS, REBUILDS).flatMap(List::stream).toList(), type);
  }

  public static <A extends Annotation> Optional<A> annotationOf(
      AnnotatedElement place, Class<A> kind) {
    return Optional.ofNullable(AnnotatedElementUtils.findMergedAnnotation(place, kind));
  }

  private static Set<Method> methodsWith(List<Class<? extends Annotation>> kinds, Class<?> type) {
    return AnnotationUtils.isCandidateClass(type, kinds)
        ? MethodIntrospector.selectMethods(
            type,
            (ReflectionUtils.MethodFilter)
                method ->
                    kinds.stream().anyMatch(it -> AnnotatedElementUtils.hasAnnotation(method, it)))
        : Set.of();
  }

  /**
   * Instantiates the lazy beans and the products of factory beans that have listeners. No other
   * bean depends on a bean that only receives, so it would otherwise never be created.
   *
   * @throws SetupException if a bean with a listener or saga step has no lasting instance
   */
  public void addRemainingBeans(ConfigurableListableBeanFactory factory) {
    for (String name : factory.getBeanDefinitionNames()) {
      BeanDefinition definition = factory.getMergedBeanDefinition(name);
      boolean processed = factory.containsSingleton(name) && !factory.isFactoryBean(name);
      boolean scopedProxy =
          factory.containsBeanDefinition(ScopedProxyUtils.getTargetBeanName(name));
      if (!processed && !scopedProxy && !definition.isAbstract()) {
        Optional.ofNullable(
                factory.isFactoryBean(name)
                    ? factory.getType(name, false)
                    : AutoProxyUtils.determineTargetClass(factory, name))
            .ifPresent(type -> addRemainingBean(factory, name, type));
      }
    }
    synchronized (this) {
      complete = true;
      problems.clear();
    }
  }

  private void addRemainingBean(
      ConfigurableListableBeanFactory factory, String name, Class<?> type) {
    BeanDefinition definition = factory.getMergedBeanDefinition(name);
    boolean listens =
        !isCollected(name)
            && !(methodsWith(LISTENERS, type).isEmpty() && methodsWith(HANDLERS, type).isEmpty());
    if (definition.isSingleton()) {
      if (listens) {
        factory.getBean(name);
      }
    } else if (listens
        || (!ScopedProxyUtils.isScopedTarget(name) && !stepMethodsOf(type).isEmpty())) {
      throw new SetupException(
          "The bean %s has the scope %s, so the listeners or saga steps of %s would receive nothing"
              .formatted(originalName(name), definition.getScope(), type.getName()),
          "Move the annotated methods to a singleton, which may call the scoped bean.");
    }
  }

  private synchronized boolean isCollected(String name) {
    return byBean.containsKey(originalName(name));
  }

  public synchronized List<AnnotatedMethod> listeners() {
    return byBean.values().stream().flatMap(List::stream).toList();
  }

  /** Describes the listeners that appeared after {@link #addRemainingBeans}. */
  public synchronized List<String> problems() {
    return List.copyOf(problems);
  }
}
