package io.escrowmq.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Rules for the Spring, inbox, outbox and JSON libraries. Reads sources, so imports for Javadoc
 * count.
 */
final class ClientPackagesTest {
  private static final String MODULES = "clients/escrowmq-(spring.*|inbox|outbox|json)";
  private static final Pattern PACKAGE = Pattern.compile("(?m)^package (.+);");

  /** The package of a qualified class name that does not begin a string. */
  private static final Pattern REFERENCE =
      Pattern.compile("(?<!\")(io\\.escrowmq[a-z0-9.]*)\\.[A-Z]");

  @Test
  void packagesHaveNoCycles() throws IOException {
    Map<String, Set<String>> uses = new TreeMap<>();
    for (String source : sources().values()) {
      String owner = PACKAGE.matcher(source).results().findFirst().orElseThrow().group(1);
      Set<String> used = uses.computeIfAbsent(owner, _ -> new TreeSet<>());
      REFERENCE.matcher(source).results().forEach(match -> used.add(match.group(1)));
      used.remove(owner);
    }
    assertThat(uses.get("io.escrowmq.spring")).contains("io.escrowmq.outbox");

    assertThat(uses.get("io.escrowmq.json")).as("the payload check needs no client").isEmpty();
    do {
      uses.values().forEach(used -> used.retainAll(uses.keySet()));
    } while (uses.values().removeIf(Set::isEmpty));

    assertThat(uses).as("packages that are in a cycle or depend on one").isEmpty();
  }

  @Test
  void theSpringApiDependsOnNoMachinery() throws IOException {
    Map<Path, String> api = sources();
    api.keySet().removeIf(file -> !file.getParent().endsWith("io/escrowmq/spring"));

    assertThat(api).hasSizeGreaterThan(20);
    api.forEach((file, source) ->
        assertThat(source)
            .as("%s", file)
            .doesNotContainPattern("io\\.escrowmq[a-z.]*\\.(internal|setup|boot)")
            .doesNotContain("Not part of the API"));
  }

  @Test
  void oneClassReadsTheNameOfTheDatabaseProduct() throws IOException {
    Map<Path, String> readers = sources();
    readers.values().removeIf(source -> !source.contains("getDatabaseProductName()"));

    assertThat(readers.keySet())
        .extracting(file -> file.getFileName().toString())
        .containsExactly("DatabaseVendor.java");
  }

  private static Map<Path, String> sources() throws IOException {
    Map<Path, String> sources = new TreeMap<>();
    List<String> modules = Repository.modules().stream().filter(it -> it.matches(MODULES)).toList();
    for (String module : modules) {
      try (Stream<Path> files = Files.walk(Repository.ROOT.resolve(module + "/src/main/java"))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          sources.put(file, Files.readString(file));
        }
      }
    }
    return sources;
  }
}
