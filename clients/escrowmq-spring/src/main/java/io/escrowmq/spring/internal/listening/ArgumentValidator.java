package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.SetupException;
import jakarta.validation.ConstraintViolation;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.Validator;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.AnnotatedWildcardType;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.MethodParameter;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.messaging.Message;
import org.springframework.util.ClassUtils;
import org.springframework.validation.annotation.Validated;

/**
 * Applies Bean Validation to the arguments of a listener or saga method that are marked with
 * {@code @Valid} or {@code @Validated}. Messages, optionals, collections, maps and arrays are
 * validated element by element. Thread-safe.
 */
public final class ArgumentValidator {

  private static final boolean HAS_VALIDATION_API =
      ClassUtils.isPresent(
          "jakarta.validation.Validator", ArgumentValidator.class.getClassLoader());

  /** The validation groups by parameter index. */
  private final Map<Integer, Class<?>[]> groups;

  private final BeanValidation validation;

  private ArgumentValidator(Map<Integer, Class<?>[]> groups, BeanValidation validation) {
    this.groups = groups;
    this.validation = validation;
  }

  /**
   * Returns the validator of a method; empty if no parameter is marked.
   *
   * @throws SetupException if a parameter is marked, and the application has no validator
   */
  public static Optional<ArgumentValidator> of(BeanFactory beans, Method method) {
    Map<Integer, Class<?>[]> groups = new TreeMap<>();
    for (MethodParameter parameter : new AnnotatedMethod(method).getMethodParameters()) {
      groupsOf(parameter).ifPresent(it -> groups.put(parameter.getParameterIndex(), it));
    }
    if (groups.isEmpty()) {
      return Optional.empty();
    }
    if (!HAS_VALIDATION_API || !BeanValidation.hasValidator(beans)) {
      throw new SetupException(
          method
              + " has a parameter with @Valid or @Validated, but the application has no unique jakarta.validation.Validator bean",
          "Add spring-boot-starter-validation, mark one validator as @Primary, or remove the annotation.");
    }
    return Optional.of(new ArgumentValidator(groups, new BeanValidation(beans)));
  }

  private static Optional<Class<?>[]> groupsOf(MethodParameter parameter) {
    Annotation[] annotations = parameter.getParameterAnnotations();
    for (Annotation annotation : annotations) {
      Validated validated = AnnotationUtils.getAnnotation(annotation, Validated.class);
      if (validated != null) {
        return Optional.of(validated.value());
      }
    }
    return hasValid(annotations) || hasValid(parameter.getParameter().getAnnotatedType())
        ? Optional.of(new Class<?>[0])
        : Optional.empty();
  }

  private static boolean hasValid(Annotation[] annotations) {
    return Arrays.stream(annotations)
        .anyMatch(it -> it.annotationType().getSimpleName().equals("Valid"));
  }

  private static boolean hasValid(AnnotatedType type) {
    AnnotatedType[] nested = {};
    if (type instanceof AnnotatedParameterizedType generic) {
      nested = generic.getAnnotatedActualTypeArguments();
    } else if (type instanceof AnnotatedWildcardType wildcard) {
      nested = wildcard.getAnnotatedUpperBounds();
    }
    return hasValid(type.getAnnotations())
        || Arrays.stream(nested).anyMatch(ArgumentValidator::hasValid);
  }

  /** Throws a {@code ConstraintViolationException} for the first invalid value. */
  public void validate(@Nullable Object[] arguments) {
    groups.forEach((index, selected) -> validate(arguments[index], selected));
  }

  private void validate(@Nullable Object value, Class<?>[] selected) {
    if (value != null) {
      validation.validate(value, selected);
      elementsOf(value).forEach(element -> validate(element, selected));
    }
  }

  private static Collection<?> elementsOf(Object value) {
    if (value instanceof Message<?> message) {
      return List.of(message.getPayload());
    }
    if (value instanceof Optional<?> optional) {
      return optional.stream().toList();
    }
    if (value instanceof Map<?, ?> map) {
      return map.values();
    }
    if (value instanceof Object[] array) {
      return Arrays.asList(array);
    }
    return value instanceof Collection<?> collection ? collection : List.of();
  }

  /** A separate class, so that the optional validation API is loaded only if present. */
  private record BeanValidation(Validator validator) {
    BeanValidation(BeanFactory beans) {
      this(beans.getBean(Validator.class));
    }

    static boolean hasValidator(BeanFactory beans) {
      return beans.getBeanProvider(Validator.class).getIfUnique() != null;
    }

    void validate(Object value, Class<?>[] groups) {
      Set<ConstraintViolation<Object>> violations = validator.validate(value, groups);
      if (!violations.isEmpty()) {
        throw new ConstraintViolationException(violations);
      }
    }
  }
}
