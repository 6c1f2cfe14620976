package io.escrowmq.spring.internal.messages;

import static io.escrowmq.spring.internal.messages.TypeHeaders.simpleName;

import io.escrowmq.json.PayloadOrigin;
import io.escrowmq.spring.EscrowHandler;
import io.escrowmq.spring.internal.messages.ExpectedArguments.Fit;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.util.ConcurrentLruCache;

/** Refuses a message of another type for a listener method or a reply. Thread-safe. */
final class TypeCheck {
  private static final int MAX_CACHED = 1024;

  /** A parameter with its resolved type, and the headers of a message; each is empty if absent. */
  private record Names(
      PayloadType wanted,
      Type resolved,
      String type,
      String className,
      String arguments,
      boolean described) {}

  private final ConcurrentLruCache<Names, Boolean> fits =
      new ConcurrentLruCache<>(MAX_CACHED, this::fits);
  private final Map<List<Object>, String> firstTypes = new ConcurrentHashMap<>();
  private final Predicate<Class<?>> hasTypeId;

  TypeCheck(Predicate<Class<?>> hasTypeId) {
    this.hasTypeId = hasTypeId;
  }

  void check(MessageHeaders headers, byte[] body, PayloadOrigin origin, PayloadType wanted) {
    if (headers.get(PayloadType.HEADER) instanceof String type) {
      String className = Objects.toString(headers.get(PayloadType.CLASS_HEADER), "");
      String arguments =
          headers.get(TypeArguments.HEADER) instanceof String it
              ? TypeArguments.entriesOf(it, body)
              : "";
      Type resolved = wanted.getGenericParameterType();
      if (!fits.get(
          new Names(wanted, resolved, type, className, arguments, origin.isDescribed()))) {
        throw new MessageConversionException(
            "a message of the type %s (%s %s) is not a %s. If the types are the same, declare one name with @EscrowHandler.TypeName; for several types, use @EscrowHandler methods"
                .formatted(type, className, arguments, resolved.getTypeName()));
      }
    }
  }

  /** Whether the class holds any type, or else the body or a dispatcher chooses the class. */
  private boolean takesAnyName(PayloadType wanted) {
    Class<?> own = wanted.getParameterType();
    return !TypeArguments.isNamed(own)
        || Modifier.isAbstract(own.getModifiers())
        || hasTypeId.test(own)
        || MergedAnnotations.from(
                wanted.getExecutable(), MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
            .isPresent(EscrowHandler.class);
  }

  private boolean fits(Names names) {
    if (takesAnyName(names.wanted())) {
      return true;
    }
    Class<?> own = names.wanted().getParameterType();
    Class<?> listener = names.wanted().getContainingClass();
    ClassNameMatcher classes =
        new ClassNameMatcher(listener.getClassLoader() == null ? own : listener);
    String sent = simpleName(names.className(), 0).equals(names.type()) ? names.className() : "";
    String first =
        firstTypes.computeIfAbsent(List.of(names.wanted(), names.resolved()), key -> names.type());
    if (!names.type().equals(PayloadType.headersOf(own).get(PayloadType.HEADER))) {
      // Release 1.2 let a listener take one type under another name, so its messages keep flowing.
      return !names.described() && first.equals(names.type()) && !classes.isOnClassPath(sent);
    }
    boolean siblings = sent.split("\\$", -1).length == own.getName().split("\\$", -1).length;
    return !(siblings && classes.isOtherType(own.getName(), sent))
        && ExpectedArguments.of(ResolvableType.forType(names.resolved()))
                .fit(TypeArguments.parse(names.arguments()), classes)
            != Fit.OTHER;
  }
}
