package io.escrowmq.spring.internal.messages;

import static io.escrowmq.spring.internal.messages.TypeHeaders.simpleName;

import io.escrowmq.spring.internal.messages.TypeArguments.Argument;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;

/**
 * The application's classes among the type arguments of a handler's payload.
 *
 * @param classes by their paths, as in {@link TypeArguments}
 * @param inferred the paths at which a sender can infer the class
 */
public record ExpectedArguments(Map<String, Class<?>> classes, Set<String> inferred) {

  /** How a message's type arguments relate to the expected ones, best first. */
  public enum Fit {
    SAME_CLASSES,
    SAME_NAMES,
    UNKNOWN,
    /** An argument has the expected simple name, but seems to be another class. */
    DOUBTFUL,
    OTHER
  }

  public static ExpectedArguments of(ResolvableType payload) {
    ExpectedArguments expected = new ExpectedArguments(new HashMap<>(), new HashSet<>());
    if (TypeArguments.isNamed(payload.toClass())) {
      expected.addArguments("", payload, true, 1);
    }
    return expected;
  }

  private void addArguments(String prefix, ResolvableType type, boolean known, int depth) {
    ResolvableType[] arguments = type.getGenerics();
    for (int i = 0; i < arguments.length; i++) {
      add(prefix + i, arguments[i], known && TypeArguments.isInferred(type.toClass(), i), depth);
    }
  }

  private void add(String path, ResolvableType type, boolean known, int depth) {
    if (depth > TypeArguments.MAX_DEPTH) {
      return;
    }
    ResolvableType element = elementOf(type);
    if (element.resolve() != null) {
      add(path + "." + TypeArguments.ELEMENTS, element, known, depth + 1);
    } else if (TypeArguments.isNamed(type.toClass())) {
      classes.put(path, type.toClass());
      if (known) {
        inferred.add(path);
      }
      addArguments(path + ".", type, known, depth + 1);
    }
  }

  private static ResolvableType elementOf(ResolvableType type) {
    return Stream.of(
            type.getComponentType(),
            type.as(Collection.class).getGeneric(0),
            type.as(Optional.class).getGeneric(0),
            type.asMap().getGeneric(1))
        .filter(it -> it.resolve() != null)
        .findFirst()
        .orElse(ResolvableType.NONE);
  }

  /** Whether a sender's header can tell these arguments from the others. */
  public boolean differFrom(ExpectedArguments other) {
    return inferred.stream()
        .anyMatch(path ->
            other.inferred.stream()
                .anyMatch(otherPath ->
                    path.equals(otherPath)
                        ? areUnrelated(classes.get(path), other.classes.get(path))
                        : excludes(path, otherPath) || excludes(otherPath, path)));
  }

  private static boolean areUnrelated(@Nullable Class<?> one, @Nullable Class<?> other) {
    return one != null
        && other != null
        && !one.isAssignableFrom(other)
        && !other.isAssignableFrom(one);
  }

  /** Whether one path has an object where the other has a container. */
  private static boolean excludes(String ofObject, String ofElement) {
    return ofElement.startsWith(ofObject + "." + TypeArguments.ELEMENTS);
  }

  public Fit fit(List<Argument> sent, ClassNameMatcher matcher) {
    return classes.entrySet().stream()
        .map(it -> fit(it.getKey(), it.getValue(), sent, matcher))
        .max(Fit::compareTo)
        .orElse(Fit.SAME_CLASSES);
  }

  private static Fit fit(
      String path, Class<?> expected, List<Argument> sent, ClassNameMatcher matcher) {
    if (sent.stream()
        .filter(it -> !it.names().isEmpty())
        .anyMatch(it -> excludes(path, it.path()) || excludes(it.path(), path))) {
      return Fit.OTHER;
    }
    return sent.stream()
        .filter(it -> it.path().equals(path))
        .map(it -> it.names().isEmpty() ? Fit.UNKNOWN : fit(expected, it.names(), matcher))
        .max(Fit::compareTo)
        .orElse(Fit.UNKNOWN);
  }

  private static Fit fit(Class<?> expected, List<String> sent, ClassNameMatcher matcher) {
    return withSubtypes(expected)
        .flatMap(own -> sent.stream().map(name -> fit(own, name, matcher)))
        .min(Fit::compareTo)
        .orElse(Fit.OTHER);
  }

  private static Fit fit(Class<?> own, String sent, ClassNameMatcher matcher) {
    String name = TypeArguments.nameOf(own).orElse("");
    if (name.equals(sent)) {
      return Fit.SAME_CLASSES;
    }
    String typeName = PayloadType.headersOf(own).get(PayloadType.HEADER);
    if (!simpleName(sent, 0).equals(typeName) || matcher.isOtherType(name, sent)) {
      return Fit.OTHER;
    }
    boolean declared = !name.equals(own.getName());
    return declared || matcher.isCopy(name, sent) ? Fit.SAME_NAMES : Fit.DOUBTFUL;
  }

  private static Stream<Class<?>> withSubtypes(Class<?> type) {
    Class<?>[] subtypes = type.isSealed() ? type.getPermittedSubclasses() : new Class<?>[0];
    return Stream.concat(
        Stream.of(type), Stream.of(subtypes).flatMap(ExpectedArguments::withSubtypes));
  }
}
