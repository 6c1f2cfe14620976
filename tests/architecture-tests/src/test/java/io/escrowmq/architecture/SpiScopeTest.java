package io.escrowmq.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.InvalidOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps server internals out of the SPIs: a new public type must serve engines or protocols. */
final class SpiScopeTest {

  private static final Path INTERNALS = Path.of("src/test/resources/spi-internals.txt");
  private static final Pattern SPI_TYPE = Pattern.compile("io/escrowmq/spi/[\\w/$]+");

  /** The built-in engines and protocols, their libraries, and the contract kits. */
  private static final String PLUGIN_MODULES =
      "storage\\.(?!check).*|protocol\\..*|.*\\.testkit|database\\.store|rocksdb\\.files|device\\.topics|http\\.api";

  @Test
  void everyPublicTypeServesPluginsOrIsMarked() throws IOException {
    Set<String> needed = neededByPlugins();

    assertThat(
            publicTypes()
                .filter(type -> !type.isAnnotatedWith(Internal.class))
                .map(JavaClass::getName)
                .filter(name -> !needed.contains(name))
                .sorted())
        .as("SPI types that no engine, protocol or kit needs: move them to a module of the server")
        // Engines throw InvalidOptions through OptionReader.
        .isSubsetOf(Internal.class.getName(), InvalidOptions.class.getName());
  }

  @Test
  void noInternalTypeIsAdded() throws IOException {
    assertThat(
            publicTypes()
                .filter(type -> type.isAnnotatedWith(Internal.class))
                .map(JavaClass::getName))
        .as("%s may only shrink: a new internal type belongs in a module of the server", INTERNALS)
        .containsExactlyInAnyOrderElementsOf(Files.readAllLines(INTERNALS));
  }

  private static Stream<JavaClass> publicTypes() {
    return classesOf("spi\\.(storage|protocol)")
        .filter(
            type -> type.isTopLevelClass() && type.getModifiers().contains(JavaModifier.PUBLIC));
  }

  private static Stream<JavaClass> classesOf(String modules) {
    return ArchitectureTest.SERVER.stream()
        .filter(type -> Modules.of(type).orElseThrow().matches(modules));
  }

  /**
   * Returns the top-level types that plug-ins use, directly or through the public members of a
   * class. Interfaces are not followed, because {@code BrokerServices} leads to every service.
   */
  private static Set<String> neededByPlugins() throws IOException {
    Deque<String> pending = new ArrayDeque<>();
    for (JavaClass type : classesOf(PLUGIN_MODULES).toList()) {
      pending.addAll(spiTypesIn(type));
    }
    Set<String> visited = new HashSet<>();
    Set<String> needed = new HashSet<>();
    while (!pending.isEmpty()) {
      String name = pending.remove();
      if (visited.add(name) && ArchitectureTest.SERVER.contain(name)) {
        needed.add(name.split("\\$", -1)[0]);
        JavaClass type = ArchitectureTest.SERVER.get(name);
        if (!type.isInterface()) {
          type.getMembers().stream()
              .filter(member -> member.getModifiers().contains(JavaModifier.PUBLIC))
              .flatMap(member -> member.getAllInvolvedRawTypes().stream())
              .forEach(used -> pending.add(used.getName()));
        }
      }
    }
    return needed;
  }

  /** Searches the class file, because ArchUnit does not see the use of a constant. */
  private static List<String> spiTypesIn(JavaClass type) throws IOException {
    try (InputStream in = type.getSource().orElseThrow().getUri().toURL().openStream()) {
      return SPI_TYPE
          .matcher(new String(in.readAllBytes(), StandardCharsets.ISO_8859_1))
          .results()
          .map(match -> match.group().replace('/', '.'))
          .toList();
    }
  }
}
