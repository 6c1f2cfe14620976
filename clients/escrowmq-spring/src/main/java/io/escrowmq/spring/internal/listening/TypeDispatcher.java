package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.EscrowHandler;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.messages.MessageArguments;
import io.escrowmq.spring.internal.messages.PayloadType;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Headers;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.messaging.support.MessageHeaderAccessor;

/** Passes each message to the {@link EscrowHandler} method for its type. Thread-safe. */
final class TypeDispatcher implements ListenerMethod {

  /**
   * The method for one type.
   *
   * @param subtype the class to read, if the method takes a sealed supertype of it
   */
  private record Route(BeanListenerMethod handler, Optional<PayloadType> subtype) {}

  private final Map<String, Route> routes = new TreeMap<>();
  private final Optional<Route> defaultRoute;
  private final Supplier<EscrowTemplate> template;
  private final String name;
  private final List<BeanListenerMethod> handlers;

  /**
   * Creates the dispatcher for the methods of one class.
   *
   * @throws SetupException if the method for a type would be ambiguous
   */
  TypeDispatcher(
      Map<BeanListenerMethod, EscrowHandler> handlers,
      String name,
      Supplier<EscrowTemplate> template) {
    this.template = template;
    this.name = name;
    this.handlers = List.copyOf(handlers.keySet());
    Map<String, Route> inherited = new TreeMap<>();
    handlers.forEach(this::addDeclaredTypes);
    handlers.forEach((handler, declared) -> {
      if (declared.types().length == 0) {
        payloadClass(handler).ifPresent(type -> addSubtypes(inherited, handler, type));
      }
    });
    routes.putAll(inherited);
    List<Route> defaults =
        handlers.entrySet().stream()
            .filter(it -> it.getValue().isDefault())
            .map(it -> new Route(it.getKey(), Optional.empty()))
            .toList();
    if (defaults.size() > 1) {
      throw new SetupException(
          name + " has several @EscrowHandler methods with isDefault",
          "Keep only one default method.");
    }
    this.defaultRoute = defaults.stream().findFirst();
  }

  private void addDeclaredTypes(BeanListenerMethod handler, EscrowHandler declared) {
    List<String> types =
        declared.types().length > 0
            ? List.of(declared.types())
            : payloadClass(handler)
                .filter(type -> type.isSealed() || !Modifier.isAbstract(type.getModifiers()))
                .flatMap(PayloadType::nameOf)
                .stream()
                .toList();
    if (types.isEmpty() && !declared.isDefault()) {
      throw new SetupException(
          handler.method()
              + " has @EscrowHandler, but its parameters do not determine a payload type",
          "Take a concrete or sealed class of the application, or set types or isDefault.");
    }
    types.forEach(type -> add(routes, type, new Route(handler, Optional.empty())));
  }

  /** Adds the subclasses of a sealed type, except those for which another method is declared. */
  private void addSubtypes(
      Map<String, Route> inherited, BeanListenerMethod handler, Class<?> type) {
    if (!type.isSealed() || type.isEnum()) {
      return;
    }
    for (Class<?> subtype : type.getPermittedSubclasses()) {
      if (!routes.containsKey(subtype.getSimpleName())) {
        add(
            inherited,
            subtype.getSimpleName(),
            new Route(handler, Optional.of(PayloadType.of(subtype))));
        addSubtypes(inherited, handler, subtype);
      }
    }
  }

  private static void add(Map<String, Route> all, String type, Route route) {
    Route other = all.put(type, route);
    if (other != null
        && !(other.handler().equals(route.handler())
            && other
                .subtype()
                .map(PayloadType::getParameterType)
                .equals(route.subtype().map(PayloadType::getParameterType)))) {
      throw new SetupException(
          "The type "
              + type
              + " is ambiguous between the @EscrowHandler methods "
              + other.handler().method()
              + " and "
              + route.handler().method(),
          "Give each type one method. For classes with the same simple name, set types, and send the header "
              + EscrowHandler.TYPE_HEADER
              + ".");
    }
  }

  private static Optional<Class<?>> payloadClass(BeanListenerMethod handler) {
    return Arrays.stream(handler.method().getMethodParameters())
        .filter(it ->
            !it.hasParameterAnnotation(Header.class) && !it.hasParameterAnnotation(Headers.class))
        .<Class<?>>map(it -> PayloadType.of(it).getParameterType())
        .filter(type ->
            !MessageArguments.isWhole(type)
                && type != MessageHeaders.class
                && !MessageHeaderAccessor.class.isAssignableFrom(type))
        .findFirst();
  }

  /**
   * Returns the index of the method for a message, or throws a {@link MessageConversionException}.
   */
  int handlerIndexOf(IncomingMessage message) {
    return handlers.indexOf(routeOf(message).handler());
  }

  private Route routeOf(IncomingMessage message) {
    Optional<String> type = message.header(EscrowHandler.TYPE_HEADER).or(message::tag);
    return type.map(routes::get)
        .or(() -> defaultRoute)
        .orElseThrow(() ->
            new MessageConversionException(
                "%s has no @EscrowHandler method for %s; it handles %s. Add a method for the type, or one with isDefault = true"
                    .formatted(
                        name,
                        type.map(it -> "the type " + it)
                            .orElse(
                                "a message without a tag or the header "
                                    + EscrowHandler.TYPE_HEADER),
                        routes.keySet())));
  }

  @Override
  public @Nullable Object call(List<IncomingMessage> messages) throws Exception {
    IncomingMessage message = messages.get(0);
    Route route = routeOf(message);
    if (route.subtype().isEmpty()) {
      return route.handler().call(messages);
    }
    Message<byte[]> received = MessageArguments.withHeaders(message);
    Object payload = template.get().payload(received, route.subtype().get());
    return route.handler().call(message, new GenericMessage<>(payload, received.getHeaders()));
  }

  @Override
  public String toString() {
    return name;
  }
}
