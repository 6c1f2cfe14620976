package io.escrowmq.server.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipException;

/** Finds a Java that runs servers: they need a newer one than the programs that use them. */
final class ServerJava {

  private static final int OLDEST = 25;
  private static final Pattern VERSION = Pattern.compile("JAVA_VERSION=\"(\\d+)");

  private static final List<String> VARIABLES =
      List.of("MQ_JAVA_HOME", "JAVA_HOME_25_X64", "JAVA_HOME");

  private ServerJava() {}

  /**
   * The program {@code java}: this process's own if it is new enough, else that of a JDK which is
   * installed where they usually are.
   *
   * @throws IllegalStateException if there is none, with what to do
   */
  static String program() {
    Path own = Path.of(System.getProperty("java.home"));
    Path home =
        Runtime.version().feature() >= OLDEST
            ? own
            : homes().stream()
                .filter(ServerJava::isNewEnough)
                .findFirst()
                .orElseThrow(() ->
                    new IllegalStateException(
                        ("The server needs Java %s or newer, this is %s in %s. Install a JDK "
                                + "%s (for example Eclipse Temurin), or name its folder in the "
                                + "environment variable MQ_JAVA_HOME.")
                            .formatted(OLDEST, Runtime.version(), own, OLDEST)));
    return home.resolve("bin").resolve("java").toString();
  }

  private static List<Path> homes() {
    List<Path> homes = new ArrayList<>();
    for (String variable : VARIABLES) {
      Optional.ofNullable(System.getenv(variable))
          .filter(value -> !value.isBlank())
          .ifPresent(value -> homes.add(Path.of(value)));
    }
    Path user = Path.of(System.getProperty("user.home"));
    for (Path folder :
        List.of(
            Path.of("/usr/lib/jvm"),
            Path.of("/usr/java"),
            Path.of("/opt/java"),
            Path.of("/Library/Java/JavaVirtualMachines"),
            user.resolve(".sdkman/candidates/java"),
            user.resolve(".jdks"))) {
      homes.addAll(within(folder));
    }
    return homes;
  }

  private static List<Path> within(Path folder) {
    List<Path> homes = new ArrayList<>();
    if (Files.isDirectory(folder)) {
      try (DirectoryStream<Path> found = Files.newDirectoryStream(folder)) {
        for (Path home : found) {
          homes.add(home);
          homes.add(home.resolve("Contents/Home")); // macOS
        }
      } catch (IOException unreadable) {
        return List.of();
      }
    }
    return homes;
  }

  /** By the file that every JDK has; nothing is started to find out. */
  private static boolean isNewEnough(Path home) {
    Path release = home.resolve("release");
    if (!Files.isReadable(release) || !Files.isExecutable(home.resolve("bin/java"))) {
      return false;
    }
    try {
      Matcher version = VERSION.matcher(Files.readString(release));
      return version.find() && Integer.parseInt(version.group(1)) >= OLDEST;
    } catch (IOException unreadable) {
      return false;
    }
  }

  /** False for a server of an earlier version, which refuses settings of MQTT. */
  static boolean hasMqtt(Path jar) {
    if (!Files.isRegularFile(jar)) {
      return false; // the start says what is wrong
    }

    try (JarFile file = new JarFile(jar.toFile(), false)) {
      Manifest manifest = file.getManifest();
      return manifest != null
          && String.valueOf(manifest.getMainAttributes().getValue("Class-Path"))
              .contains("protocol-mqtt");
    } catch (ZipException e) {
      return false; // the same here
    } catch (IOException e) {
      throw new UncheckedIOException("the server's jar " + jar + " cannot be read", e);
    }
  }
}
