package io.escrowmq.server.settings;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.node.NodeStartException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Prevents the server from creating an empty store while the data is in a directory whose name is a
 * misreading of {@code data-dir}: the value with its surrounding whitespace, or its UTF-8 bytes
 * decoded as ISO 8859-1.
 */
final class MisreadDirectoryCheck {

  private MisreadDirectoryCheck() {}

  /**
   * Looks for a directory with a misread name if the intended directory does not exist.
   *
   * @param written the setting as it was typed
   * @throws NodeStartException if a directory with a misread name exists
   */
  static void check(String written, Path intended) {
    if (Files.exists(intended) || written.contains("${")) {
      return;
    }
    Stream.of(written, latin1(written), latin1(TextFileReader.strip(written)))
        .filter(name -> !name.equals(TextFileReader.strip(written)) && isDirectory(name))
        .findFirst()
        .ifPresent(name -> {
          throw new NodeStartException(
              "The data directory exists under another name",
              "escrowmq.data-dir=" + intended,
              "the directory does not exist, but '"
                  + name
                  + "' does, and that name is a misreading of the same setting",
              "If it holds your messages, rename it: mv '%s' '%s'. Otherwise remove it."
                  .formatted(name, intended));
        });
  }

  private static String latin1(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  private static boolean isDirectory(String name) {
    try {
      return Files.isDirectory(Path.of(name));
    } catch (InvalidPathException e) {
      return false; // the name is not a valid path on this system
    }
  }
}
