package io.escrowmq.benchmarks.streams.shared;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings that are the same for all systems in a stream processing comparison.
 *
 * @param folder the directory for all files of one system
 * @param synced whether the server syncs before it acknowledges
 * @param queues the number of queues of every topic
 * @param flags the JVM flags of the server and the application
 * @param options the command-line options, without their leading dashes
 */
public record Conditions(
    Path folder, boolean synced, int queues, List<String> flags, Map<String, String> options) {

  /** Returns the space-separated values of an option. */
  public List<String> words(String option) {
    return Stream.of(options.getOrDefault(option, "").split(" "))
        .filter(word -> !word.isEmpty())
        .toList();
  }

  public static String java() {
    return Path.of(System.getProperty("java.home"), "bin", "java").toString();
  }

  /**
   * Returns a class path with the classes of a module and only the selected libraries, because each
   * additional jar slows down startup.
   *
   * @param member a class of the module
   * @param libraries a regular expression that matches the beginning of the jar names
   */
  public static String classPath(Class<?> member, String libraries) {
    String location = member.getProtectionDomain().getCodeSource().getLocation().toString();
    Path built = Path.of(URI.create(location));
    try (Stream<Path> jars = Files.list(built.resolveSibling("lib"))) {
      return Stream.concat(
              Stream.of(built.resolveSibling("classes")),
              jars.filter(jar -> jar.toFile().getName().matches("(" + libraries + ").*")).sorted())
          .map(Path::toString)
          .collect(Collectors.joining(File.pathSeparator));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
