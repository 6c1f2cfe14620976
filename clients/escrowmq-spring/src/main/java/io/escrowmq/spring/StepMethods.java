package io.escrowmq.spring;

import io.escrowmq.saga.Step;
import io.escrowmq.saga.StepCall;
import java.lang.annotation.Annotation;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ReflectionUtils;

/**
 * Builds saga steps from the methods with {@link SagaStep}, {@link Undo} and {@link Confirm}. Not
 * thread-safe.
 */
final class StepMethods {
  private static final List<Class<? extends Annotation>> ANNOTATIONS =
      List.of(SagaStep.class, Undo.class, Confirm.class);

  private final Map<String, AnnotatedMethod> steps = new TreeMap<>();
  private final Map<String, AnnotatedMethod> undos = new TreeMap<>();
  private final Map<String, AnnotatedMethod> confirmations = new TreeMap<>();

  private record AnnotatedMethod(Object bean, Method declared, Method callable) {
    /** Returns the types of the parameters that are read from JSON. */
    List<Type> payloads() {
      return IntStream.range(0, declared.getParameterCount())
          .filter(i -> declared.getParameterTypes()[i] != StepCall.class)
          .mapToObj(i -> resolved(declared.getGenericParameterTypes()[i]))
          .toList();
    }

    Type resolved(Type type) {
      return GenericTypeResolver.resolveType(type, AopUtils.getTargetClass(bean));
    }

    @Nullable Object call(Object command, @Nullable Object answer, StepCall call) throws Exception {
      @Nullable Object[] arguments = new Object[declared.getParameterCount()];
      boolean first = true;
      for (int i = 0; i < arguments.length; i++) {
        boolean isCall = declared.getParameterTypes()[i] == StepCall.class;
        arguments[i] = isCall ? call : first ? command : answer;
        first &= isCall;
      }
      try {
        return callable.invoke(bean, arguments);
      } catch (InvocationTargetException e) {
        throw e.getCause() instanceof Exception own ? own : e;
      }
    }
  }

  /** Scans all singletons; lazy ones with such methods are created. */
  StepMethods(ConfigurableListableBeanFactory beans) {
    for (String name : beans.getBeanNamesForType(Object.class, false, false)) {
      Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
      if (type != null
          && AnnotationUtils.isCandidateClass(type, ANNOTATIONS)
          && !type.getName().startsWith("org.springframework.")) {
        MethodIntrospector.selectMethods(type, (ReflectionUtils.MethodFilter) StepMethods::isMarked)
            .forEach(method -> add(beans.getBean(name), method));
      }
    }
  }

  private static boolean isMarked(Method method) {
    return ANNOTATIONS.stream().anyMatch(it -> AnnotatedElementUtils.hasAnnotation(method, it));
  }

  private void add(Object bean, Method method) {
    Method callable = AopUtils.selectInvocableMethod(method, bean.getClass());
    ReflectionUtils.makeAccessible(callable);
    AnnotatedMethod annotatedMethod = new AnnotatedMethod(bean, method, callable);
    annotationOf(method, SagaStep.class)
        .ifPresent(it -> put(steps, it.value(), annotatedMethod, 1));
    annotationOf(method, Undo.class).ifPresent(it -> put(undos, it.value(), annotatedMethod, 2));
    annotationOf(method, Confirm.class)
        .ifPresent(it -> put(confirmations, it.value(), annotatedMethod, 2));
  }

  private static <A extends Annotation> Optional<A> annotationOf(Method method, Class<A> kind) {
    return Optional.ofNullable(AnnotatedElementUtils.findMergedAnnotation(method, kind));
  }

  private static void put(
      Map<String, AnnotatedMethod> all,
      String step,
      AnnotatedMethod annotatedMethod,
      int maxPayloads) {
    AnnotatedMethod other = all.put(step, annotatedMethod);
    if (other != null) {
      throw new SetupException(
          "Two methods have the same annotation for step "
              + step
              + ": "
              + other.declared()
              + " and "
              + annotatedMethod.declared(),
          "Remove one of them.");
    }
    if (annotatedMethod.payloads().size() > maxPayloads) {
      throw new SetupException(
          annotatedMethod.declared() + " has too many parameters",
          "A step method takes the command; an undo or confirm method may also take the"
              + " step's answer. Each may additionally take a StepCall.");
    }
    if (isAsynchronous(annotatedMethod.declared())) {
      throw new SetupException(
          annotatedMethod.declared()
              + " is asynchronous, so its effect could happen outside of the step's transaction",
          "Make the method wait for its result, and remove @Async.");
    }
  }

  private static boolean isAsynchronous(Method method) {
    Class<?> returned = method.getReturnType();
    return Future.class.isAssignableFrom(returned)
        || CompletionStage.class.isAssignableFrom(returned)
        || ReactiveAdapterRegistry.getSharedInstance().getAdapter(returned) != null
        || AnnotatedElementUtils.hasAnnotation(method, Async.class)
        || AnnotatedElementUtils.hasAnnotation(method.getDeclaringClass(), Async.class);
  }

  /** Returns the steps. Throws {@link SetupException} if the methods of a step are inconsistent. */
  List<Step<Object, Object>> steps() {
    for (Map<String, AnnotatedMethod> followUps : List.of(undos, confirmations)) {
      followUps.forEach((name, annotatedMethod) -> {
        if (!steps.containsKey(name)) {
          throw new SetupException(
              annotatedMethod.declared()
                  + " belongs to step "
                  + name
                  + ", but no method has @SagaStep with that name",
              "Add that method, or correct the name to one of " + steps.keySet() + ".");
        }
      });
    }
    return steps.entrySet().stream().map(it -> step(it.getKey(), it.getValue())).toList();
  }

  private Step<Object, Object> step(String name, AnnotatedMethod stepMethod) {
    SagaStep annotation = annotationOf(stepMethod.declared(), SagaStep.class).orElseThrow();
    AnnotatedMethod undo = undos.get(name);
    if ((undo != null) != (annotation.undo() == SagaStep.Undoing.BY_METHOD)) {
      throw new SetupException(
          "Step "
              + name
              + (undo == null
                  ? " has no method with @Undo"
                  : " has a method with @Undo, but declares undo = " + annotation.undo()),
          "Use either an @Undo method, or undo = NOTHING (the effect may remain), or undo ="
              + " IMPOSSIBLE (the step is the pivot, or comes after it).");
    }
    AnnotatedMethod confirmation = confirmations.get(name);
    Type command =
        Stream.of(stepMethod, undo, confirmation)
            .filter(Objects::nonNull)
            .flatMap(it -> it.payloads().stream().limit(1))
            .findFirst()
            .orElse(Object.class);
    Type answer =
        stepMethod.declared().getReturnType() == void.class
            ? Object.class
            : stepMethod.resolved(stepMethod.declared().getGenericReturnType());
    Stream.of(undo, confirmation)
        .filter(Objects::nonNull)
        .forEach(it -> requireCompatible(it, List.of(command, answer)));
    Step<Object, Object> step =
        Step.ofTypes(name, command, answer, (order, call) -> stepMethod.call(order, null, call));
    step =
        undo != null
            ? step.undo(undo::call)
            : annotation.undo() == SagaStep.Undoing.NOTHING
                ? step.nothingToUndo()
                : step.cannotBeUndone();
    step = confirmation == null ? step : step.confirm(confirmation::call);
    return (annotation.outside() ? step.outside() : step).concurrency(annotation.concurrency());
  }

  /**
   * Checks the parameter types at startup; otherwise the method would first fail when a step must
   * be undone.
   */
  private static void requireCompatible(AnnotatedMethod followUp, List<Type> given) {
    List<Type> wanted = followUp.payloads();
    for (int i = 0; i < wanted.size(); i++) {
      if (!ResolvableType.forType(wanted.get(i))
          .isAssignableFrom(ResolvableType.forType(given.get(i)))) {
        throw new SetupException(
            followUp.declared()
                + " has a parameter of type "
                + wanted.get(i).getTypeName()
                + ", but would receive a "
                + given.get(i).getTypeName(),
            "The parameters must be the step's command, followed by the step's return value.");
      }
    }
  }
}
