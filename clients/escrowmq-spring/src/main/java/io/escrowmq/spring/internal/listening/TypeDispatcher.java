package io.escrowmq.spring.internal.listening;

import static io.escrowmq.spring.internal.messages.TypeHeaders.simpleName;

import io.escrowmq.spring.EscrowHandler;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.listening.HandlerRoutes.Route;
import io.escrowmq.spring.internal.messages.ClassNameMatcher;
import io.escrowmq.spring.internal.messages.ExpectedArguments.Fit;
import io.escrowmq.spring.internal.messages.MessageArguments;
import io.escrowmq.spring.internal.messages.PayloadConverter;
import io.escrowmq.spring.internal.messages.PayloadType;
import io.escrowmq.spring.internal.messages.TypeArguments;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.messaging.Message;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.util.ConcurrentLruCache;

/** Passes each message to the {@link EscrowHandler} method for its type. Thread-safe. */
final class TypeDispatcher implements ListenerMethod {

  private static final Logger log = LoggerFactory.getLogger(TypeDispatcher.class);
  private static final int MAX_CACHED_NAMES = 256;
  private static final int MAX_WARNINGS = 256;

  /** The type headers and the tag of a message; each is empty if absent. */
  private record Names(String type, String className, String arguments, String tag) {}

  /** A route, with the reason to doubt it if there is one. */
  private record Choice(Route route, Optional<String> doubt) {}

  private final HandlerRoutes routes;
  private final ClassNameMatcher classes;
  private final ConcurrentLruCache<Names, Choice> chosen =
      new ConcurrentLruCache<>(MAX_CACHED_NAMES, this::choose);
  private final Set<String> warned = ConcurrentHashMap.newKeySet();
  private final Supplier<PayloadConverter> converter;
  private final List<BeanListenerMethod> handlers;

  /**
   * Creates the dispatcher for the methods of one class.
   *
   * @throws SetupException if the method for a type would be ambiguous
   */
  TypeDispatcher(
      Map<BeanListenerMethod, EscrowHandler> handlers,
      Class<?> listener,
      Supplier<PayloadConverter> converter) {

    this.converter = converter;
    this.classes = new ClassNameMatcher(listener);
    this.handlers = List.copyOf(handlers.keySet());
    this.routes = new HandlerRoutes(handlers, listener);
  }

  @Override
  public int handlerIndexOf(IncomingMessage message) {
    return handlers.indexOf(choiceFor(message).route().handler());
  }

  private Choice choiceFor(IncomingMessage message) {
    return chosen.get(
        new Names(
            message.header(PayloadType.HEADER).orElse(""),
            message.header(PayloadType.CLASS_HEADER).orElse(""),
            message
                .header(TypeArguments.HEADER)
                .map(it -> TypeArguments.entriesOf(it, message.body()))
                .orElse(""),
            message.tag().orElse("")));
  }

  private Choice choose(Names names) {
    // The class is outdated if a sender or a forwarding application has set another type.
    String sent = simpleName(names.className(), 0).equals(names.type()) ? names.className() : "";
    Route route =
        find(sent, sent, names)
            .or(() -> find(names.type(), sent, names))
            .or(() -> findByTag(names))
            .or(() -> routes.defaultRoute().filter(it -> fit(it, names) != Fit.OTHER))
            .orElseThrow(() ->
                new MessageConversionException(
                    "%s has no @EscrowHandler method for the type '%s', the class '%s' or the tag '%s'; it handles %s. Add a method for the type, or one with isDefault = true"
                        .formatted(this, describe(names), sent, names.tag(), routes.names())));
    if (fit(route, names) == Fit.UNKNOWN) {
      warnOnce(
          "passes a message to %s without knowing its type arguments. Upgrade the sender; if the payload has no value of such a type, send a class without type parameters"
              .formatted(route.handler().method()));
    }
    return new Choice(route, doubtAbout(route, sent, names));
  }

  private Optional<String> doubtAbout(Route route, String sent, Names names) {
    if (!route.receives(sent) && !classes.isCopy(route.className(), sent)) {
      return Optional.of(
          "%s cannot tell whether the sender's %s is its own %s, which has the same simple name. If the types are the same, add %s to the types of the @EscrowHandler; otherwise declare @EscrowHandler.TypeName in sender and receiver"
              .formatted(this, sent, route.className(), sent));
    }
    if (fit(route, names) == Fit.DOUBTFUL) {
      return Optional.of(
          "%s cannot tell whether %s receives the type %s, because a type argument is another class with the same simple name. If the types are the same, declare that name with @EscrowHandler.TypeName on the receiver's class; otherwise declare different names in sender and receiver"
              .formatted(this, route.handler().method(), describe(names)));
    }
    return Optional.empty();
  }

  private static String describe(Names names) {
    List<String> arguments =
        TypeArguments.parse(names.arguments()).stream()
            .flatMap(it -> it.names().stream().limit(1))
            .toList();
    return names.type() + (arguments.isEmpty() ? "" : "<" + String.join(", ", arguments) + ">");
  }

  private Fit fit(Route route, Names names) {
    return route.arguments().fit(TypeArguments.parse(names.arguments()), classes);
  }

  /**
   * A tag does not make an object of one class an object of another, unless its name is declared.
   */
  private Optional<Route> findByTag(Names names) {
    if (names.type().isEmpty()) {
      return find(names.tag(), "", names);
    }
    List<Route> tagged = routes.named(names.tag());
    Optional<Route> declared =
        single(
            withBestFit(tagged.stream().filter(it -> it.className().isEmpty()).toList(), names),
            names);
    if (tagged.isEmpty() || names.tag().equals(names.type())) {
      return declared;
    }
    if (declared.isEmpty()) {
      warnOnce(
          "ignores the tag %s of the type %s. To dispatch by this tag, add it to the types of its @EscrowHandler"
              .formatted(names.tag(), names.type()));
    } else if (routes.defaultRoute().isPresent()) {
      warnOnce(
          "passes the unknown type %s to %s because of its tag %s. Add the type to the types of that method or of the default method"
              .formatted(names.type(), declared.get().handler().method(), names.tag()));
    }
    return declared;
  }

  /** Returns the route of a name, and throws if several routes fit the sender's class. */
  private Optional<Route> find(String name, String sent, Names names) {
    List<Route> possible =
        withBestFit(
            routes.named(name).stream()
                .filter(it -> it.receives(sent) || !classes.isOtherType(it.className(), sent))
                .toList(),
            names);
    List<Route> exact = possible.stream().filter(it -> it.receives(sent)).toList();
    List<Route> copies =
        possible.stream().filter(it -> classes.isCopy(it.className(), sent)).toList();
    if (!exact.isEmpty() || !copies.isEmpty()) {
      return single(exact.isEmpty() ? copies : exact, names);
    }
    Optional<Route> only = single(possible, names);
    // A default method shows that the topic has other types, so that method fits as well.
    if (only.isPresent()
        && routes
            .defaultRoute()
            .filter(it -> !it.handler().equals(only.get().handler()))
            .isPresent()) {
      throw new MessageConversionException(
          "%s cannot tell whether the type %s (class '%s') is its own %s, or a type for its default method. Add the type or the class to the types of the right @EscrowHandler, or declare @EscrowHandler.TypeName in sender and receiver"
              .formatted(this, name, sent, only.get().className()));
    }
    return only;
  }

  private List<Route> withBestFit(List<Route> candidates, Names names) {
    Fit best = candidates.stream().map(it -> fit(it, names)).min(Fit::compareTo).orElse(Fit.OTHER);
    if (best == Fit.OTHER && !candidates.isEmpty()) {
      warnOnce(
          "does not pass the type %s to %s, whose type arguments differ. If an argument is a copy under another name, give it the sender's name with @EscrowHandler.TypeName"
              .formatted(describe(names), candidates.get(0).handler().method()));
    }
    return candidates.stream().filter(it -> best != Fit.OTHER && fit(it, names) == best).toList();
  }

  private Optional<Route> single(List<Route> fitting, Names names) {
    if (fitting.size() > 1) {
      throw new MessageConversionException(
          "%s cannot tell which of %s receives the type %s (class '%s'). Add the type or the class to the types of the right @EscrowHandler, or declare @EscrowHandler.TypeName in sender and receiver. Type arguments are known only if the sender has version 1.2 or later, and the payload has values of them"
              .formatted(
                  this,
                  fitting.stream().map(it -> it.handler().method()).toList(),
                  describe(names),
                  names.className()));
    }
    return fitting.stream().findFirst();
  }

  private void warnOnce(String problem) {
    if (warned.size() < MAX_WARNINGS && warned.add(problem)) {
      log.warn("{} {}", this, problem);
    }
  }

  @Override
  public @Nullable Object call(List<IncomingMessage> messages) throws Exception {
    IncomingMessage message = messages.get(0);
    Choice choice = choiceFor(message);
    if (choice.doubt().isPresent()) {
      throw new MessageConversionException(choice.doubt().get());
    }
    Route route = choice.route();
    if (route.subtype() == null) {
      return route.handler().call(messages);
    }
    Message<byte[]> received = MessageArguments.withHeaders(message);
    var parameter = route.handler().method().getMethodParameters()[0];
    Object payload = converter.get().read(received, new PayloadType(parameter, route.subtype()));
    return route.handler().call(message, new GenericMessage<>(payload, received.getHeaders()));
  }

  @Override
  public String toString() {
    return classes.listener().getName();
  }
}
