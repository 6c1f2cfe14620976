package io.escrowmq.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Objects;
import java.util.function.Consumer;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.util.ReflectionUtils;

/**
 * The generic type of a reply, such as a list of orders. Spring's converters read such types from a
 * method parameter, so this class presents the type as a {@code MethodParameter}.
 */
final class ReplyType extends MethodParameter {

  private static final Method RECEIVING =
      Objects.requireNonNull(ReflectionUtils.findMethod(Consumer.class, "accept", Object.class));

  private final Type type;

  ReplyType(Type type) {
    super(RECEIVING, 0);
    this.type = type;
  }

  private ReplyType(ReplyType original) {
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

  /** Spring clones a parameter to inspect a nested type, for example that of an optional reply. */
  @Override
  public ReplyType clone() {
    return new ReplyType(this);
  }
}
