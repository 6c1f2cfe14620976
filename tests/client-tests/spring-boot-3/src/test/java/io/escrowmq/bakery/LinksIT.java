package io.escrowmq.bakery;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import io.escrowmq.spring.boot3.Boot3AutoConfiguration;
import io.escrowmq.test.EscrowTest;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * EscrowMQ's libraries are compiled against Spring Boot 4. Every class and member of Spring,
 * Jackson and JUnit that they reference must also exist in the versions of Spring Boot 3.5, even in
 * code that no test runs.
 */
final class LinksIT {

  private static final List<String> SHARED =
      List.of("org/springframework/", "org/junit/", "com/fasterxml/", "tools/jackson/");

  /**
   * These classes are not loaded on Spring Boot 3.5, where {@link Boot3AutoConfiguration} replaces
   * them.
   */
  private static final Set<String> ONLY_WITH_BOOT_4 =
      Set.of(
          "io/escrowmq/spring/boot/EscrowAutoConfiguration$WithHealth",
          "io/escrowmq/spring/boot/EscrowAutoConfiguration$SagasWithJackson3",
          "io/escrowmq/spring/boot/EscrowAutoConfiguration$WithJackson3");

  private final Map<String, Optional<ClassModel>> known = new HashMap<>();

  @Test
  void allThatIsUsedIsThere() throws Exception {
    Map<String, Set<String>> missing = new TreeMap<>();
    for (Class<?> library :
        List.of(
            EscrowTemplate.class,
            EscrowAutoConfiguration.class,
            Boot3AutoConfiguration.class,
            EscrowTest.class)) {
      for (ClassModel one : classes(library)) {
        for (PoolEntry entry : one.constantPool()) {
          missingOf(entry)
              .ifPresent(used ->
                  missing
                      .computeIfAbsent(one.thisClass().asInternalName(), name -> new TreeSet<>())
                      .add(used));
        }
      }
    }
    assertThat(missing).containsOnlyKeys(ONLY_WITH_BOOT_4);
  }

  private static List<ClassModel> classes(Class<?> library) throws Exception {
    Path origin = Path.of(library.getProtectionDomain().getCodeSource().getLocation().toURI());
    if (Files.isDirectory(origin)) {
      return classesIn(origin);
    }
    try (FileSystem jar = FileSystems.newFileSystem(origin)) {
      return classesIn(jar.getPath("/"));
    }
  }

  private static List<ClassModel> classesIn(Path root) throws IOException {
    List<ClassModel> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.filter(path -> path.toString().endsWith(".class")).toList()) {
        found.add(ClassFile.of().parse(Files.readAllBytes(file)));
      }
    }
    return found;
  }

  private Optional<String> missingOf(PoolEntry entry) {
    return switch (entry) {
      case ClassEntry type
          when isShared(type.asInternalName()) && find(type.asInternalName()).isEmpty() ->
          Optional.of(type.asInternalName());
      case MemberRefEntry member
          when isShared(member.owner().asInternalName())
              && !has(
                  member.owner().asInternalName(),
                  member.name().stringValue(),
                  member.type().stringValue()) ->
          Optional.of(
              member.owner().asInternalName()
                  + "."
                  + member.name().stringValue()
                  + member.type().stringValue());
      default -> Optional.empty();
    };
  }

  private static boolean isShared(String name) {
    return SHARED.stream().anyMatch(name::startsWith);
  }

  /** Whether the class declares or inherits the member. */
  private boolean has(String owner, String name, String type) {
    return find(owner)
        .filter(model ->
            model.methods().stream()
                    .anyMatch(one ->
                        one.methodName().equalsString(name) && one.methodType().equalsString(type))
                || model.fields().stream()
                    .anyMatch(one ->
                        one.fieldName().equalsString(name) && one.fieldType().equalsString(type))
                || Stream.concat(model.superclass().stream(), model.interfaces().stream())
                    .anyMatch(parent -> has(parent.asInternalName(), name, type)))
        .isPresent();
  }

  private Optional<ClassModel> find(String name) {
    return known.computeIfAbsent(name, LinksIT::read);
  }

  private static Optional<ClassModel> read(String name) {
    try (InputStream content =
        LinksIT.class.getClassLoader().getResourceAsStream(name + ".class")) {
      return content == null
          ? Optional.empty()
          : Optional.of(ClassFile.of().parse(content.readAllBytes()));
    } catch (IOException e) {
      throw new AssertionError(name, e);
    }
  }
}
