package io.escrowmq.spring.internal.messages;

import io.escrowmq.json.PayloadParts;
import io.escrowmq.spring.EscrowHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.messaging.Message;
import org.springframework.util.ReflectionUtils;

/**
 * The type of a payload, without wildcards and type variables. Spring's converters read generic
 * types and annotations from a method parameter, so this class presents the type as a {@code
 * MethodParameter}.
 */
public final class PayloadType extends MethodParameter {
  public static final String HEADER = EscrowHandler.TYPE_HEADER;

  /** The binary name of a class without a declared type name, whose simple name is not unique. */
  public static final String CLASS_HEADER = "ESCROW_CLASS";

  private static final Method RECEIVING =
      Objects.requireNonNull(ReflectionUtils.findMethod(Consumer.class, "accept", Object.class));

  /** A limit is needed because the bound of a type variable may refer to that variable. */
  private static final int MAX_DEPTH = 12;

  private static final ClassValue<Map<String, String>> HEADERS =
      new ClassValue<>() {
        @Override
        protected Map<String, String> computeValue(Class<?> type) {
          return readHeaders(type);
        }
      };

  private final Type type;
  private final Class<?> rawType;

  /** Creates the type of the payload that a parameter takes, alone or within a wrapper. */
  public PayloadType(MethodParameter parameter, ResolvableType type) {
    super(parameter);
    this.type = concrete(type, 0).getType();
    this.rawType = type.toClass();
  }

  private PayloadType(PayloadType original) {
    super(original);
    this.type = original.type;
    this.rawType = original.rawType;
  }

  /** Returns the type of a payload that no parameter describes, such as a reply. */
  public static PayloadType of(Type type) {
    return new PayloadType(new MethodParameter(RECEIVING, 0), ResolvableType.forType(type));
  }

  /**
   * Returns the type of the payload that a parameter takes, alone or in a message or an optional.
   */
  public static PayloadType of(MethodParameter parameter) {
    if (parameter instanceof PayloadType known) {
      return known;
    }
    ResolvableType type = ResolvableType.forMethodParameter(parameter);
    boolean wrapped =
        type.toClass() == Optional.class || Message.class.isAssignableFrom(type.toClass());
    return new PayloadType(parameter, wrapped ? type.getGeneric(0) : type);
  }

  private static ResolvableType concrete(ResolvableType type, int depth) {
    if (type.isArray()
        && !type.getComponentType().hasUnresolvableGenerics()
        && type.getComponentType().hasGenerics()) {
      return type;
    }
    if (type.getType() instanceof Class || !type.hasGenerics() || depth == MAX_DEPTH) {
      return ResolvableType.forClass(type.toClass());
    }
    return ResolvableType.forClassWithGenerics(
        type.toClass(),
        Arrays.stream(type.getGenerics())
            .map(it -> concrete(it, depth + 1))
            .toArray(ResolvableType[]::new));
  }

  @Override
  public Class<?> getParameterType() {
    return rawType;
  }

  @Override
  public Type getGenericParameterType() {
    return type;
  }

  /** Spring clones a parameter to inspect a nested type, for example that of an optional reply. */
  @Override
  public PayloadType clone() {
    return new PayloadType(this);
  }

  /** Returns the headers that name a payload class; none for arrays and the classes of the JDK. */
  public static Map<String, String> headersOf(Class<?> type) {
    return HEADERS.get(type);
  }

  private static Map<String, String> readHeaders(Class<?> type) {
    Class<?> named = PayloadParts.namedClass(type);
    if (named.isArray() || named.getPackageName().startsWith("java.")) {
      return Map.of();
    }
    return MergedAnnotations.from(named)
        .get(EscrowHandler.TypeName.class)
        .getValue("value", String.class)
        .map(declared -> Map.of(HEADER, declared))
        .orElseGet(() -> Map.of(HEADER, named.getSimpleName(), CLASS_HEADER, named.getName()));
  }
}
