package io.escrowmq.dev.ignite;

import java.io.File;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Builds the {@code java} command of an Ignite node. */
final class IgniteCommand {
  private static final String PROJECT = "kits/dev-ignite/server";

  /** The packages of {@code java.base} that Ignite's own start script opens. */
  private static final List<String> OPENED_PACKAGES =
      List.of(
          "java.io",
          "java.lang",
          "java.lang.invoke",
          "java.lang.reflect",
          "java.math",
          "java.nio",
          "java.time",
          "java.util",
          "jdk.internal.access",
          "jdk.internal.misc",
          "sun.nio.ch",
          "sun.security.x509");

  private static final List<String> OPTIONS =
      List.of(
          "-Xmx1g",
          "-Xms384m",
          // A node lives for minutes, in which the C2 compiler would use more processor time than
          // it saves.
          "-XX:TieredStopAtLevel=1",
          "-XX:ReservedCodeCacheSize=128m",
          "-XX:+UseSerialGC",
          "-XX:MetaspaceSize=256m",
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-BytecodeVerificationRemote",
          "--enable-native-access=ALL-UNNAMED",
          "-Dio.netty.tryReflectionSetAccessible=true",
          // Ignite has no setting for the address of its REST server.
          "-Dmicronaut.server.host=127.0.0.1",
          // A killed node leaves RocksDB's native library behind.
          "-Djava.io.tmpdir=.",
          "-Djava.util.logging.SimpleFormatter.format=%1$tT.%1$tL %4$s %5$s%6$s%n");

  private IgniteCommand() {}

  /** Returns the command up to and including the main class. */
  static List<String> create() {
    Path kit =
        Path.of(
            URI.create(
                IgniteCommand.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toString()));
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(OPTIONS);
    OPENED_PACKAGES.forEach(name -> command.add("--add-opens=java.base/" + name + "=ALL-UNNAMED"));
    command.addAll(
        List.of(
            "-cp",
            libraries(kit) + "/*" + File.pathSeparator + kit,
            IgniteNodeMain.class.getName()));
    return command;
  }

  /** Finds Ignite's jars in the source tree that contains the kit or the working directory. */
  private static Path libraries(Path kit) {
    return Stream.of(kit, Path.of("").toAbsolutePath())
        .flatMap(start -> Stream.iterate(start, Objects::nonNull, Path::getParent))
        .map(root -> root.resolve(PROJECT + "/target/lib"))
        .filter(Files::isDirectory)
        .findFirst()
        .orElseThrow(() ->
            new IllegalStateException(
                "Apache Ignite has not been downloaded; run: mvn -f " + PROJECT + " package"));
  }
}
