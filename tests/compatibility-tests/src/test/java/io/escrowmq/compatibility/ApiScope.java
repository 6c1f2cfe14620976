package io.escrowmq.compatibility;

import java.lang.classfile.AnnotationValue;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.attribute.InnerClassInfo;
import java.lang.reflect.AccessFlag;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Decides which types of a module belong to its API. Type names are in the JVM's internal form,
 * such as {@code io/escrowmq/saga/Saga}.
 */
final class ApiScope {
  /** The types of {@code escrowmq-stream-coordinator} that the protocol SPI exposes. */
  private static final String STREAM_SERVICE_TYPES =
      "ApplicationRow|StreamLimits|"
          + "Commit|Layout|Open|PackedEvents|Plan|ReadEvents|ReadState|StateSize|Take|TaskName|TaskRow";

  /** Public types that {@code docs/reference/compatibility.md} excludes from the API. */
  private static final Pattern INTERNAL =
      Pattern.compile(
          "io/escrowmq/((light|tables)/internal/|light/(Wire|ClientLogin)\\b|streams/(runtime|internal)/|openmessaging/core/"
              + "|spring/(internal/|Implementation\\b)|codec/|sql/\\w+/|stream/coordinator/(?!("
              + STREAM_SERVICE_TYPES
              + ")\\b)).*");

  private static final Pattern TYPE_IN_SIGNATURE = Pattern.compile("L(io/escrowmq/[^;<.]+)");

  private final Map<String, ClassModel> classes;

  /**
   * Creates the scope of one module.
   *
   * @param classes all classes of the module, by name
   */
  ApiScope(Map<String, ClassModel> classes) {
    this.classes = Map.copyOf(classes);
  }

  static boolean isVisible(Set<AccessFlag> flags) {
    return flags.contains(AccessFlag.PUBLIC) || flags.contains(AccessFlag.PROTECTED);
  }

  /** Returns whether programs may use the type. A nested type needs visible enclosing types. */
  boolean includes(String type) {
    if (INTERNAL.matcher(type).matches()) {
      return false;
    }
    ClassModel model = classes.get(type);
    if (model == null) {
      return true;
    }
    if (isUnstable(model)) {
      return false;
    }
    return nesting(model)
        .map(nested ->
            isVisible(nested.flags())
                && nested.outerClass().filter(it -> includes(it.asInternalName())).isPresent())
        .orElse(model.flags().has(AccessFlag.PUBLIC));
  }

  /** Returns whether programs may use every type in a descriptor or generic signature. */
  boolean includesAllIn(String signature) {
    return TYPE_IN_SIGNATURE.matcher(signature).results().allMatch(it -> includes(it.group(1)));
  }

  /** Whether the type is marked {@code @Internal} without {@code stable = true}. */
  private static boolean isUnstable(ClassModel model) {
    return model.findAttribute(Attributes.runtimeVisibleAnnotations()).stream()
        .flatMap(attribute -> attribute.annotations().stream())
        .filter(it -> it.className().equalsString("Lio/escrowmq/spi/storage/Internal;"))
        .anyMatch(it ->
            it.elements().stream()
                .noneMatch(element ->
                    element.value() instanceof AnnotationValue.OfBoolean stable
                        && stable.booleanValue()));
  }

  private static Optional<InnerClassInfo> nesting(ClassModel model) {
    return model.findAttribute(Attributes.innerClasses()).stream()
        .flatMap(attribute -> attribute.classes().stream())
        .filter(info -> info.innerClass().equals(model.thisClass()))
        .findFirst();
  }
}
