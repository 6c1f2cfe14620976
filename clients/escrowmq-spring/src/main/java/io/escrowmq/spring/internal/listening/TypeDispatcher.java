package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.EscrowHandler;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.messages.MessageArguments;
import io.escrowmq.spring.internal.messages.PayloadType;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.messaging.Message;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.util.ClassUtils;
import org.springframework.util.ConcurrentLruCache;

/** Passes each message to the {@link EscrowHandler} method for its type. Thread-safe. */
final class TypeDispatcher implements ListenerMethod {

  private static final Logger log = LoggerFactory.getLogger(TypeDispatcher.class);
  private static final int MAX_CACHED_NAMES = 256;

  /**
   * The method for one type.
   *
   * @param className the class whose simple name is the type name; empty if the name is declared
   * @param subtype the class to read, if the method takes a sealed supertype of it
   */
  private record Route(BeanListenerMethod handler, String className, @Nullable Class<?> subtype) {
    boolean receives(String otherClass) {
      return className.isEmpty() || className.equals(otherClass);
    }
  }

  /** The type headers and the tag of a message; each is empty if absent. */
  private record Names(String type, String className, String tag) {}

  private final Map<String, List<Route>> routes = new TreeMap<>();
  private final ConcurrentLruCache<Names, Route> chosen =
      new ConcurrentLruCache<>(MAX_CACHED_NAMES, this::choose);
  private final List<Route> defaults = new ArrayList<>();
  private final Supplier<EscrowTemplate> template;
  private final Class<?> listener;
  private final List<BeanListenerMethod> handlers;

  /**
   * Creates the dispatcher for the methods of one class.
   *
   * @throws SetupException if the method for a type would be ambiguous
   */
  TypeDispatcher(
      Map<BeanListenerMethod, EscrowHandler> handlers,
      Class<?> listener,
      Supplier<EscrowTemplate> template) {
    this.template = template;
    this.listener = listener;
    this.handlers = List.copyOf(handlers.keySet());
    handlers.forEach(this::addDeclaredTypes);
    handlers.forEach((handler, declared) -> {
      if (declared.types().length == 0) {
        addSubtypes(handler, payloadClass(handler));
      }
    });
    if (defaults.size() > 1) {
      throw new SetupException(
          this + " has several @EscrowHandler methods with isDefault",
          "Keep only one default method.");
    }
  }

  private void addDeclaredTypes(BeanListenerMethod handler, EscrowHandler declared) {
    Route byName = new Route(handler, "", null);
    List.of(declared.types()).forEach(name -> add(name, byName));
    Class<?> type = payloadClass(handler);
    boolean readable = type.isSealed() || !Modifier.isAbstract(type.getModifiers());
    boolean named = declared.types().length > 0 || (readable && addClass(handler, type, false));
    if (declared.isDefault()) {
      defaults.add(byName);
    } else if (!named) {
      throw new SetupException(
          handler.method()
              + " has @EscrowHandler, but its parameters do not determine a payload type",
          "Take a concrete or sealed class of the application, or set types or isDefault.");
    }
  }

  private void addSubtypes(BeanListenerMethod handler, Class<?> type) {
    if (type.isSealed() && !type.isEnum()) {
      for (Class<?> subtype : type.getPermittedSubclasses()) {
        if (addClass(handler, subtype, true)) {
          addSubtypes(handler, subtype);
        }
      }
    }
  }

  private boolean addClass(BeanListenerMethod handler, Class<?> type, boolean subtype) {
    Map<String, String> headers = PayloadType.headersOf(type);
    String name = headers.get(PayloadType.HEADER);
    String className = headers.getOrDefault(PayloadType.CLASS_HEADER, "");
    return name != null && add(name, new Route(handler, className, subtype ? type : null));
  }

  /** Returns false for a subtype for which another method is declared. */
  private boolean add(String name, Route route) {
    List<Route> all = routes.computeIfAbsent(name, it -> new ArrayList<>());
    all.remove(route);
    for (Route other : all) {
      if (other.receives(route.className()) || route.receives(other.className())) {
        if (route.subtype() != null && other.subtype() == null) {
          return false;
        }
        throw new SetupException(
            "The type %s is ambiguous between the @EscrowHandler methods %s and %s"
                .formatted(name, other.handler().method(), route.handler().method()),
            "Give each type one method, and each class its own @EscrowHandler.TypeName.");
      }
    }
    return all.add(route);
  }

  private static Class<?> payloadClass(BeanListenerMethod handler) {
    return Arrays.stream(handler.method().getMethodParameters())
        .filter(MessageArguments::isPayload)
        .<Class<?>>map(it -> PayloadType.of(it).getParameterType())
        .findFirst()
        .orElse(Object.class);
  }

  @Override
  public int handlerIndexOf(IncomingMessage message) {
    return handlers.indexOf(routeOf(message).handler());
  }

  private Route routeOf(IncomingMessage message) {
    String type = message.header(PayloadType.HEADER).orElse("");
    String className = message.header(PayloadType.CLASS_HEADER).orElse("");
    return chosen.get(new Names(type, className, message.tag().orElse("")));
  }

  private Route choose(Names names) {
    // The class is outdated if a sender or a forwarding application has set another type.
    String sent = simpleName(names.className(), 0).equals(names.type()) ? names.className() : "";
    return find(sent, sent)
        .or(() -> find(names.type(), sent))
        .or(() -> findByTag(names))
        .or(() -> defaults.stream().findFirst())
        .orElseThrow(() ->
            new MessageConversionException(
                "%s has no @EscrowHandler method for the type '%s', the class '%s' or the tag '%s'; it handles %s. Add a method for the type, or one with isDefault = true"
                    .formatted(this, names.type(), sent, names.tag(), routes.keySet())));
  }

  /**
   * A tag does not make an object of one class an object of another, unless its name is declared.
   */
  private Optional<Route> findByTag(Names names) {
    if (names.type().isEmpty()) {
      return find(names.tag(), "");
    }
    List<Route> tagged = routes.getOrDefault(names.tag(), List.of());
    Optional<Route> declared = tagged.stream().filter(it -> it.className().isEmpty()).findFirst();
    if (declared.isEmpty() && !tagged.isEmpty() && !names.tag().equals(names.type())) {
      log.warn(
          "{} ignores the tag {} of the type {}. To dispatch by this tag, add it to the types of its @EscrowHandler",
          this,
          names.tag(),
          names.type());
    }
    return declared;
  }

  /** Returns the route of a name, and throws if the sender's class leaves a doubt. */
  private Optional<Route> find(String name, String sent) {
    List<Route> possible = new ArrayList<>(routes.getOrDefault(name, List.of()));
    possible.removeIf(it -> !it.receives(sent) && isOtherType(it.className(), sent));
    Optional<Route> exact = possible.stream().filter(it -> it.receives(sent)).findFirst();
    if (exact.isPresent() || possible.isEmpty()) {
      return exact;
    }
    List<Route> copies = possible.stream().filter(it -> isCopy(it.className(), sent)).toList();
    if (copies.size() != 1) {
      throw new MessageConversionException(
          "%s cannot tell whether the type %s (class '%s') is one of %s. Add the type or the class to the types of the right @EscrowHandler, or declare @EscrowHandler.TypeName in sender and receiver"
              .formatted(this, name, sent, possible.stream().map(Route::className).toList()));
    }
    return Optional.of(copies.get(0));
  }

  /** Whether one package of this application has both classes. */
  private boolean isOtherType(String own, String sent) {
    return !isNestedInListener(own)
        && ClassUtils.getPackageName(own).equals(ClassUtils.getPackageName(sent))
        && isOnClassPath(sent);
  }

  /** Whether a class is this service's copy of the sender's class. */
  private boolean isCopy(String own, String sent) {
    String outer = simpleName(own, 1);
    boolean sameOuter = outer.isEmpty() || List.of("", outer).contains(simpleName(sent, 1));
    return isNestedInListener(own) || (sameOuter && !isOnClassPath(sent));
  }

  private boolean isNestedInListener(String className) {
    return className.equals(listener.getName() + "$" + simpleName(className, 0));
  }

  private boolean isOnClassPath(String className) {
    return listener.getResource("/" + className.replace('.', '/') + ".class") != null;
  }

  /**
   * Returns the simple name of a class (level 0) or of an enclosing class; empty if none exists.
   */
  private static String simpleName(String className, int level) {
    String[] names = className.substring(className.lastIndexOf('.') + 1).split("\\$\\d*", -1);
    return level < names.length ? names[names.length - 1 - level] : "";
  }

  @Override
  public @Nullable Object call(List<IncomingMessage> messages) throws Exception {
    IncomingMessage message = messages.get(0);
    Route route = routeOf(message);
    if (route.subtype() == null) {
      return route.handler().call(messages);
    }
    Message<byte[]> received = MessageArguments.withHeaders(message);
    Object payload = template.get().payload(received, PayloadType.of(route.subtype()));
    return route.handler().call(message, new GenericMessage<>(payload, received.getHeaders()));
  }

  @Override
  public String toString() {
    return listener.getName();
  }
}
