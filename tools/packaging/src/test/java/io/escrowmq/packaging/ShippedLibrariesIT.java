package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.jar.JarFile;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Spring Boot's dependency management must not replace a version that the modules are tested with.
 */
final class ShippedLibrariesIT {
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
}
