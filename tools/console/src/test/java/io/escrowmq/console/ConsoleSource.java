package io.escrowmq.console;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/** The console's files where they are written. */
final class ConsoleSource {

  static final Path FOLDER = Path.of("src", "main", "resources", "console");

  private ConsoleSource() {}

  static String text(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static String text(String name) {
    return text(FOLDER.resolve(name));
  }

  static long bytes(String name) {
    try {
      return Files.size(FOLDER.resolve(name));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Scripts of our own: not those of libraries. */
  static List<Path> scripts() {
    try (Stream<Path> files = Files.walk(FOLDER)) {
      return files
          .filter(file -> file.toString().endsWith(".js"))
          .filter(file -> !file.startsWith(FOLDER.resolve("vendor")))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The texts of a language, by key. */
  static SortedMap<String, String> texts(String language) {
    return new JsonMapper()
        .readValue(
            text("lang/" + language + ".json"), new TypeReference<TreeMap<String, String>>() {});
  }
}
