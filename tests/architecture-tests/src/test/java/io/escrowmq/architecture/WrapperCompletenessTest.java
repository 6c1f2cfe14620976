package io.escrowmq.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaField;
import io.escrowmq.spi.protocol.DeviceServices;
import io.escrowmq.spi.protocol.RepeatableSends;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.InvokeDynamicEntry;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A wrapper overrides every default method of the SPI that it wraps. An inherited default compiles,
 * but never reaches the wrapped service's own implementation. The permission checks have their own
 * test, {@code EveryCall}.
 */
final class WrapperCompletenessTest {
  /** Also matches the nested and anonymous classes of a wrapper. */
  private static final Predicate<String> IS_WRAPPER =
      Pattern.compile("\\.(Delegating|Intercepted|Named|Throttled)[A-Z]").asPredicate();

  /**
   * The defaults that may be inherited, with the reason. A key names a method for all wrappers, or
   * is followed by " in " and one wrapper.
   */
  private static final Map<String, String> ALLOWED =
      Map.ofEntries(
          Map.entry("BrokerServices.isNameServer/0 in NamedBroker", "always wraps a broker"),
          Map.entry(
              "GroupDirectory.consuming/1 in NamedGroupDirectory", "uses the translated methods"),
          Map.entry(
              "GroupProgress.ofTopic/1 in NamedGroupDirectory", "uses the translated methods"),
          Map.entry("Routes.as/1 in NamedRoutes", "CheckedRoutes is the outer wrapper"),
          Map.entry("Routes.isCutOff/0 in NamedRoutes", "only for a standalone server"),
          Map.entry("Routes.shardCount/0 in NamedRoutes", "only for a standalone server"),
          Map.entry("Routes.shardDirectory/0 in NamedRoutes", "only for a standalone server"),
          Map.entry(
              "TopicServices.requireToSend/1 in NamedTopics",
              "CheckedTopics is the outer wrapper"));

  private record InheritedDefault(String method, String wrapper) {
    String key() {
      return ALLOWED.containsKey(method) ? method : method + " in " + wrapper;
    }
  }

  @Test
  void everyDefaultMethodIsOverriddenOrListed() {
    List<String> inherited =
        ArchitectureTest.SERVER.stream()
            .filter(type -> IS_WRAPPER.test(type.getName()) && !type.isInterface())
            .map(JavaClass::reflect)
            .flatMap(WrapperCompletenessTest::inheritedDefaults)
            .map(InheritedDefault::key)
            .toList();

    assertThat(new TreeSet<>(inherited))
        .as("inherited default methods: override each one, or add it to ALLOWED with a reason")
        .containsExactlyInAnyOrderElementsOf(ALLOWED.keySet());
  }

  @ParameterizedTest
  @ValueSource(strings = {"Checked", "Intercepted", "Named", "Throttled"})
  void everyServiceThatTakesMessagesHasAWrapper(String prefix) {
    List<Class<?>> wrappers =
        ArchitectureTest.SERVER.stream()
            .filter(type -> type.getName().contains("." + prefix))
            .map(JavaClass::reflect)
            .flatMap(type -> Stream.concat(Stream.of(type), lambdaTypes(type)))
            .toList();

    assertThat(ArchitectureTest.SERVER)
        .filteredOn(
            type -> type.isInterface() && Modules.of(type).orElseThrow().equals("spi.protocol"))
        // Not part of BrokerServices: it has its own checks, and no test hooks.
        .filteredOn(type -> type.reflect().getNestHost() != DeviceServices.class)
        .filteredOn(WrapperCompletenessTest::takesMessages)
        .isNotEmpty()
        .filteredOn(service -> wrappers.stream().noneMatch(service.reflect()::isAssignableFrom))
        .as("services without a %s* wrapper; also add their calls to SendEntryPoint", prefix)
        .isEmpty();
  }

  /** Whether a parameter is a {@code SendRequest}, or has a field with one. */
  private static boolean takesMessages(JavaClass service) {
    return service.getMethods().stream()
        .flatMap(method -> method.getParameterTypes().stream())
        .flatMap(type ->
            Stream.concat(
                Stream.of(type), type.toErasure().getFields().stream().map(JavaField::getType)))
        .flatMap(type -> type.getAllInvolvedRawTypes().stream())
        .anyMatch(type -> type.isEquivalentTo(SendRequest.class));
  }

  @Test
  void aMissingOverrideIsFoundInAClassAndInALambda() {
    assertThat(inheritedDefaults(IncompleteWrapper.class).map(InheritedDefault::method))
        .containsExactly("SendPipeline.flush/0", "RepeatableSends.sendRecordBatches/2");
  }

  abstract static class IncompleteWrapper implements SendServices.SendPipeline {
    RepeatableSends repeatable() {
      return (request, _) -> send(request);
    }
  }

  private static Stream<InheritedDefault> inheritedDefaults(Class<?> wrapper) {
    return Stream.concat(Stream.of(wrapper), lambdaTypes(wrapper))
        .flatMap(type -> Stream.of(type.getMethods()))
        .filter(Method::isDefault)
        .filter(method -> method.getDeclaringClass().getName().startsWith("io.escrowmq."))
        .map(method -> new InheritedDefault(name(method), wrapper.getNestHost().getSimpleName()));
  }

  /** The number of parameters tells overloads apart. */
  private static String name(Method method) {
    return "%s.%s/%s"
        .formatted(
            method.getDeclaringClass().getSimpleName(),
            method.getName(),
            method.getParameterCount());
  }

  /** Returns the interfaces of a class's lambdas, which cannot override a default method. */
  private static Stream<Class<?>> lambdaTypes(Class<?> wrapper) {
    ClassLoader loader = wrapper.getClassLoader();
    try (InputStream in =
        loader.getResourceAsStream(wrapper.getName().replace('.', '/') + ".class")) {
      return StreamSupport.stream(
              ClassFile.of().parse(in.readAllBytes()).constantPool().spliterator(), false)
          .filter(InvokeDynamicEntry.class::isInstance)
          .map(entry -> ((InvokeDynamicEntry) entry).type().stringValue())
          .map(
              descriptor -> MethodType.fromMethodDescriptorString(descriptor, loader).returnType());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
