package io.escrowmq.spring.internal.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.springframework.util.ReflectionUtils.findMethod;
import static org.springframework.util.ReflectionUtils.invokeMethod;

import io.escrowmq.json.CheckedJson;
import io.escrowmq.json.PayloadException;
import io.escrowmq.json.PayloadOrigin;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.converter.AbstractJsonMessageConverter;
import org.springframework.messaging.converter.AbstractMessageConverter;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.messaging.converter.SmartMessageConverter;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.util.function.SingletonSupplier;

/**
 * Converts the messages that one of Spring's two Jackson converters accepts, with that converter's
 * mapper and the checks of {@link CheckedJson}. Thread-safe.
 */
public final class VerifyingJsonConverter implements SmartMessageConverter {
  private final AbstractMessageConverter converter;
  private final Supplier<CheckedJson> json;
  private final Method canRead;
  private final Method canWrite;
  private final Method view;
  private final TypeCheck types;

  private VerifyingJsonConverter(AbstractMessageConverter converter, Supplier<Object> mapper) {
    this.converter = converter;
    this.json = SingletonSupplier.of(() -> CheckedJson.of(mapper.get()))::obtain;
    this.canRead = method(converter, "canConvertFrom", Message.class, Class.class);
    this.canWrite = method(converter, "canConvertTo", Object.class, MessageHeaders.class);
    this.view = method(converter, "getSerializationView", Object.class);
    this.types = new TypeCheck(type -> json.get().hasTypeId(type));
  }

  /**
   * Wraps a Jackson converter, and returns any other converter unchanged.
   *
   * @throws IllegalArgumentException if the converter reads JSON leniently with other code
   */
  public static MessageConverter ifJson(MessageConverter converter) {
    String getter =
        findMethod(converter.getClass(), "getJsonMapper") == null
            ? "getObjectMapper"
            : "getJsonMapper";
    if (converter instanceof AbstractMessageConverter jackson
        && findMethod(converter.getClass(), getter) != null) {
      Method mapper = method(converter, getter);
      if (isSprings(
              method(converter, "convertFromInternal", Message.class, Class.class, Object.class))
          && isSprings(
              method(
                  converter, "convertToInternal", Object.class, MessageHeaders.class, Object.class))
          && !("" + invokeMethod(mapper, converter)).contains(".jackson.dataformat.")) {
        return new VerifyingJsonConverter(
            jackson, () -> requireNonNull(invokeMethod(mapper, converter)));
      }
    } else if (!(converter instanceof AbstractJsonMessageConverter)) {
      return converter;
    }
    CheckedJson.requireStrict(
        converter,
        (text, type) -> converter.fromMessage(new GenericMessage<>(text.getBytes(UTF_8)), type),
        "Use Spring's Jackson converter, without overriding its conversions");
    return converter;
  }

  private static boolean isSprings(Method method) {
    return method.getDeclaringClass().getPackage().equals(MessageConverter.class.getPackage());
  }

  /** The converters have these methods in common, but neither publicly nor in a common type. */
  private static Method method(Object converter, String name, Class<?>... parameters) {
    Method method = requireNonNull(findMethod(converter.getClass(), name, parameters), name);
    method.setAccessible(true);
    return method;
  }

  @Override
  public @Nullable Object fromMessage(Message<?> message, Class<?> type) {
    return fromMessage(message, type, null);
  }

  @Override
  public @Nullable Object fromMessage(Message<?> message, Class<?> type, @Nullable Object hint) {
    Object payload = message.getPayload();
    if (type.isInstance(payload)
        || !Boolean.TRUE.equals(invokeMethod(canRead, converter, message, type))) {
      return converter.fromMessage(message, type, hint);
    }
    byte[] body = payload instanceof byte[] bytes ? bytes : payload.toString().getBytes(UTF_8);
    PayloadType wanted =
        hint instanceof MethodParameter it ? PayloadType.of(it) : PayloadType.of(type);
    PayloadOrigin origin =
        PayloadOrigin.of(message.getHeaders().get(PayloadOrigin.HEADER, String.class), body);
    types.check(message.getHeaders(), body, origin, wanted);
    try {
      Class<?> active = (Class<?>) invokeMethod(view, converter, hint);
      return json.get().read(body, wanted.getGenericParameterType(), origin, active);
    } catch (PayloadException e) {
      throw new MessageConversionException(
          "the payload is not a valid " + type.getName() + ": " + e.getMessage(), e);
    }
  }

  @Override
  public @Nullable Message<?> toMessage(Object payload, @Nullable MessageHeaders headers) {
    if (!Boolean.TRUE.equals(invokeMethod(canWrite, converter, payload, headers))) {
      return null;
    }
    try {
      CheckedJson.Written written = json.get().write(payload);
      Map<String, Object> all = new HashMap<>(headers == null ? Map.of() : headers);
      converter.getSupportedMimeTypes().stream()
          .findFirst()
          .ifPresent(type -> all.putIfAbsent(MessageHeaders.CONTENT_TYPE, type));
      all.compute(PayloadOrigin.HEADER, (name, copied) -> written.header());
      return new GenericMessage<>(written.body(), all);
    } catch (PayloadException e) {
      throw new MessageConversionException(
          "a " + payload.getClass().getName() + " cannot be sent: " + e.getMessage(), e);
    }
  }

  @Override
  public @Nullable Message<?> toMessage(
      Object payload, @Nullable MessageHeaders headers, @Nullable Object hint) {
    return hint == null ? toMessage(payload, headers) : converter.toMessage(payload, headers, hint);
  }
}
