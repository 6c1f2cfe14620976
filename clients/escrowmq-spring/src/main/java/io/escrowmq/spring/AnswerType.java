package io.escrowmq.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Objects;
import java.util.function.Consumer;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.util.ReflectionUtils;

/**
 * The type of an answer, such as a list of orders. Spring's converters learn such types from the
 * parameter of a method that receives them, so this is one.
 */
final class AnswerType extends MethodParameter {

  private static final Method RECEIVING =
      Objects.requireNonNull(ReflectionUtils.findMethod(Consumer.class, "accept", Object.class));

  private final Type type;

  AnswerType(Type type) {
    super(RECEIVING, 0);
    this.type = type;
  }

  private AnswerType(AnswerType original) {
    super(original);
    this.type = original.type;
  }

  @Override
  public Class<?> getParameterType() {
    return ResolvableType.forType(type).toClass();
  }

  @Override
  public Type getGenericParameterType() {
    return type;
  }

  /** Asked for to look into a type: an optional answer, for example. */
  @Override
  public AnswerType clone() {
    return new AnswerType(this);
  }
}
