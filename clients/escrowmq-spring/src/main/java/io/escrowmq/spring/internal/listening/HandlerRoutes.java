package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.EscrowHandler;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.messages.ExpectedArguments;
import io.escrowmq.spring.internal.messages.MessageArguments;
import io.escrowmq.spring.internal.messages.PayloadType;
import io.escrowmq.spring.internal.messages.TypeArguments;
import java.lang.reflect.Modifier;
import java.lang.reflect.TypeVariable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;

/**
 * The {@link EscrowHandler} methods of one class, by the type names that they receive. Immutable.
 */
final class HandlerRoutes {

  /**
   * The method for one type.
   *
   * @param className the class whose simple name is the type name; empty if the name is declared
   * @param subtype the type to read, if the method takes a sealed supertype of it
   */
  record Route(
      BeanListenerMethod handler,
      String className,
      @Nullable ResolvableType subtype,
      ExpectedArguments arguments) {
    boolean receives(String otherClass) {
      return className.isEmpty() || className.equals(otherClass);
    }

    private boolean overlaps(Route other) {
      return (receives(other.className) || other.receives(className))
          && !arguments.differFrom(other.arguments);
    }

    private boolean repeats(Route other) {
      return handler.equals(other.handler)
          && className.equals(other.className)
          && String.valueOf(subtype).equals(String.valueOf(other.subtype));
    }
  }

  private final Map<String, List<Route>> routes = new TreeMap<>();
  private final List<Route> defaults = new ArrayList<>();

  /**
   * Reads the declarations of the methods.
   *
   * @throws SetupException if the method for a type would be ambiguous
   */
  HandlerRoutes(Map<BeanListenerMethod, EscrowHandler> handlers, Class<?> listener) {
    handlers.forEach(this::addDeclaredTypes);
    handlers.forEach((handler, declared) -> {
      if (declared.types().length == 0) {
        addSubtypes(handler, payloadType(handler));
      }
    });
    if (defaults.size() > 1) {
      throw new SetupException(
          listener.getName() + " has several @EscrowHandler methods with isDefault",
          "Keep only one default method.");
    }
  }

  List<Route> named(String name) {
    return routes.getOrDefault(name, List.of());
  }

  Set<String> names() {
    return routes.keySet();
  }

  Optional<Route> defaultRoute() {
    return defaults.stream().findFirst();
  }

  private void addDeclaredTypes(BeanListenerMethod handler, EscrowHandler declared) {
    ResolvableType payload = payloadType(handler);
    Route byName = new Route(handler, "", null, ExpectedArguments.of(payload));
    List.of(declared.types()).forEach(name -> add(name, byName));
    Class<?> type = payload.toClass();
    boolean readable = type.isSealed() || !Modifier.isAbstract(type.getModifiers());
    boolean named = declared.types().length > 0 || (readable && addClass(handler, payload, false));
    if (declared.isDefault()) {
      defaults.add(byName);
    } else if (!named) {
      throw new SetupException(
          handler.method()
              + " has @EscrowHandler, but its parameters do not determine a payload type",
          "Take a concrete or sealed class of the application, or set types or isDefault.");
    }
  }

  private void addSubtypes(BeanListenerMethod handler, ResolvableType type) {
    if (type.toClass().isSealed() && !type.toClass().isEnum()) {
      for (Class<?> permitted : type.toClass().getPermittedSubclasses()) {
        narrow(type, permitted)
            .filter(subtype -> addClass(handler, subtype, true))
            .ifPresent(subtype -> addSubtypes(handler, subtype));
      }
    }
  }

  /** Returns a subclass with the type arguments of its supertype; empty if it has other ones. */
  private static Optional<ResolvableType> narrow(ResolvableType supertype, Class<?> subclass) {
    List<TypeVariable<?>> parameters = List.of(subclass.getTypeParameters());
    ResolvableType[] arguments = ResolvableType.forClass(subclass).getGenerics().clone();
    ResolvableType[] passed =
        ResolvableType.forClass(subclass).as(supertype.toClass()).getGenerics();
    for (int i = 0; i < passed.length; i++) {
      ResolvableType expected = supertype.getGeneric(i);
      int index = parameters.indexOf(passed[i].getType());
      if (index >= 0) {
        arguments[index] = expected;
      } else if (!expected.toClass().isAssignableFrom(passed[i].toClass())
          && !passed[i].toClass().isAssignableFrom(expected.toClass())
          && TypeArguments.nameOf(passed[i].toClass()).isPresent()) {
        return Optional.empty();
      }
    }
    return Optional.of(
        arguments.length == 0
            ? ResolvableType.forClass(subclass)
            : ResolvableType.forClassWithGenerics(subclass, arguments));
  }

  private boolean addClass(BeanListenerMethod handler, ResolvableType type, boolean subtype) {
    Map<String, String> headers = PayloadType.headersOf(type.toClass());
    String name = headers.get(PayloadType.HEADER);
    String className = headers.getOrDefault(PayloadType.CLASS_HEADER, "");
    return name != null
        && add(
            name, new Route(handler, className, subtype ? type : null, ExpectedArguments.of(type)));
  }

  /** Returns false for a subtype for which another method is declared. */
  private boolean add(String name, Route route) {
    List<Route> all = routes.computeIfAbsent(name, it -> new ArrayList<>());
    all.removeIf(route::repeats);
    for (Route other : all) {
      if (other.overlaps(route) && !isSealedRoot(route)) {
        if (route.subtype() != null && other.subtype() == null) {
          return false;
        }
        throw new SetupException(
            "The type %s is ambiguous between the @EscrowHandler methods %s and %s"
                .formatted(name, other.handler().method(), route.handler().method()),
            "Give each type one method, and each class its own @EscrowHandler.TypeName. Type"
                + " arguments distinguish methods only if they are unrelated classes of the"
                + " application, and a field of the payload holds their values.");
      }
    }
    return all.add(route);
  }

  /** No message has the class of a generic sealed interface, so its subclasses decide. */
  private static boolean isSealedRoot(Route route) {
    Class<?> type = payloadType(route.handler()).toClass();
    return route.subtype() == null
        && route.className().equals(type.getName())
        && type.isSealed()
        && Modifier.isAbstract(type.getModifiers())
        && !route.arguments().classes().isEmpty();
  }

  private static ResolvableType payloadType(BeanListenerMethod handler) {
    return Arrays.stream(handler.method().getMethodParameters())
        .filter(MessageArguments::isPayload)
        .map(it -> ResolvableType.forType(PayloadType.of(it).getGenericParameterType()))
        .findFirst()
        .orElse(ResolvableType.forClass(Object.class));
  }
}
