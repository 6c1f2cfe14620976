package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.jar.JarFile;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A program's dependency management must not replace a version that the modules are tested with.
 */
final class ShippedLibrariesIT {
  /** A dependency with a version, unless only tests or applications provide the library. */
  private static final String DECLARED_VERSION =
      "<artifactId>([^<]+)</artifactId>\\s*<version>([^<]+)</version>(?!\\s*(<scope>(test|provided)|<optional>))";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "flyway",
        "grpc",
        "h2",
        "logback",
        "mariadb",
        "netty",
        "postgresql",
        "protobuf",
        "slf4j"
      })
  void theServerHasTheVersionOfTheRootPom(String library) throws IOException {
    Matcher version =
        Pattern.compile("<" + library + "\\.version>(.+?)<")
            .matcher(Files.readString(Commands.tree().resolve("pom.xml")));
    assertThat(version.find()).isTrue();

    try (JarFile server =
        new JarFile(Commands.tree().resolve("mq-server/target/mq-server.jar").toFile())) {
      assertThat(server.getManifest().getMainAttributes().getValue("Class-Path").split(" ", -1))
          .filteredOn(jar -> jar.startsWith("lib/" + library + "-"))
          .isNotEmpty()
          .allSatisfy(jar -> assertThat(jar).contains("-" + version.group(1)));
    }
  }

  /** A program's own tests use its jars, but the tests of its modules use their poms' versions. */
  @ParameterizedTest
  @ValueSource(strings = {"mq-server", SourceTree.WORKER, "storage-check"})
  void aProgramHasTheVersionsThatItsModulesDeclare(String program) throws IOException {
    Map<String, String> shipped = shippedVersions(program);
    String root = pom(".");
    List<String> compared = new ArrayList<>();
    for (MatchResult module : find("<module>(.+?)<", root)) {
      String pom = pom(module.group(1));
      // A module without tests may be compiled against the oldest version that it supports.
      if (!shipped.containsKey(find("\n  <artifactId>(.+?)<", pom).getFirst().group(1))
          || !Files.exists(Commands.tree().resolve(module.group(1)).resolve("src/test"))) {
        continue;
      }
      for (MatchResult library : find(DECLARED_VERSION, pom + root)) {
        if (shipped.containsKey(library.group(1))) {
          compared.add(library.group(1));
          assertThat(shipped.get(library.group(1)))
              .as("%s, which %s is tested with", library.group(1), module.group(1))
              .contains("-" + resolve(library.group(2), pom + root) + "-");
        }
      }
    }
    assertThat(compared).contains("slf4j-api");
  }

  /** Netty 4.2 has moved classes to new artifacts, which the BOM of 4.1 does not manage. */
  @ParameterizedTest
  @ValueSource(strings = {"mq-server", "migration"})
  void aProgramHasOneVersionOfNetty(String program) throws IOException {
    assertThat(
            shippedVersions(program).entrySet().stream()
                .filter(it -> it.getKey().startsWith("netty-"))
                .map(it -> it.getValue().split("-", -1)[1])
                .distinct())
        .hasSize(1);
  }

  /** Returns the versions and classifiers of each artifact's jars, between hyphens. */
  private static Map<String, String> shippedVersions(String program) throws IOException {
    Path jar = SourceTree.at(Commands.tree()).target(program).resolve(program + ".jar");
    try (JarFile file = new JarFile(jar.toFile())) {
      String classPath = file.getManifest().getMainAttributes().getValue("Class-Path");
      return find("lib/(\\S+?)(-\\d\\S*)\\.jar", classPath).stream()
          .collect(Collectors.toMap(it -> it.group(1), it -> it.group(2) + "-", String::concat));
    }
  }

  private static String resolve(String version, String poms) {
    if (!version.startsWith("${")) {
      return version;
    }
    String property = version.substring(2, version.length() - 1).replace("project.", "");
    return find("<" + property + ">(.+?)<", poms).getFirst().group(1);
  }

  /** Returns a pom without its plug-ins, whose libraries are not shipped. */
  private static String pom(String module) throws IOException {
    return Files.readString(Commands.tree().resolve(module, "pom.xml"))
        .replaceAll("(?s)<build>.*?</build>", "");
  }

  private static List<MatchResult> find(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().toList();
  }
}
