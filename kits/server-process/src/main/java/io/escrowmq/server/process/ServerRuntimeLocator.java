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

/** Finds a Java runtime for servers, which need a newer version than client programs do. */
final class ServerRuntimeLocator {

  private static final int MIN_JAVA_VERSION = 25;
  private static final Pattern VERSION = Pattern.compile("JAVA_VERSION=\"(\\d+)");

  private static final List<String> VARIABLES =
      List.of("MQ_JAVA_HOME", "JAVA_HOME_25_X64", "JAVA_HOME");

  private ServerRuntimeLocator() {}

  /**
   * Returns the {@code java} executable: that of this process if it is new enough, otherwise that
   * of a JDK in one of the usual locations.
   *
   * @throws IllegalStateException if there is none; the message gives the remedy
   */
  static String program() {
    Path own = Path.of(System.getProperty("java.home"));
    Path home =
        Runtime.version().feature() >= MIN_JAVA_VERSION
            ? own
            : homes().stream()
                .filter(ServerRuntimeLocator::isNewEnough)
                .findFirst()
                .orElseThrow(() ->
                    new IllegalStateException(
                        ("The server needs Java %s or newer, but this is %s in %s. Install a"
                                + " JDK %s (for example Eclipse Temurin), or set the environment"
                                + " variable MQ_JAVA_HOME to its folder.")
                            .formatted(
                                MIN_JAVA_VERSION, Runtime.version(), own, MIN_JAVA_VERSION)));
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

  /** Checks the JDK's {@code release} file, without starting a process. */
  private static boolean isNewEnough(Path home) {
    Path release = home.resolve("release");
    if (!Files.isReadable(release) || !Files.isExecutable(home.resolve("bin/java"))) {
      return false;
    }
    try {
      Matcher version = VERSION.matcher(Files.readString(release));
      return version.find() && Integer.parseInt(version.group(1)) >= MIN_JAVA_VERSION;
    } catch (IOException unreadable) {
      return false;
    }
  }

  /** Whether the server includes MQTT. Earlier versions do not, and reject MQTT settings. */
  static boolean hasMqtt(Path jar) {
    if (!Files.isRegularFile(jar)) {
      return false; // starting the server reports the error
    }

    try (JarFile file = new JarFile(jar.toFile(), false)) {
      Manifest manifest = file.getManifest();
      return manifest != null
          && String.valueOf(manifest.getMainAttributes().getValue("Class-Path"))
              .contains("protocol-mqtt");
    } catch (ZipException e) {
      return false; // starting the server reports the error
    } catch (IOException e) {
      throw new UncheckedIOException("the server's jar " + jar + " cannot be read", e);
    }
  }
}
