package io.escrowmq.server.settings;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.PlainText;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Guards against an empty store beside the one that is meant: a directory whose name has the outer
 * blanks of the setting, or its UTF-8 letters taken for ISO 8859-1.
 */
final class MisreadDirectory {

  private MisreadDirectory() {}

  /**
   * Looks for such a directory where the one that is meant does not exist.
   *
   * @param written the setting as it was typed
   * @throws NodeStartException if there is one
   */
  static void check(String written, Path meant) {
    if (Files.exists(meant) || written.contains("${")) {
      return;
    }
    Stream.of(written, latin1(written), latin1(PlainText.strip(written)))
        .filter(name -> !name.equals(PlainText.strip(written)) && isDirectory(name))
        .findFirst()
        .ifPresent(name -> {
          throw new NodeStartException(
              "The data directory has another name",
              "escrowmq.data-dir=" + meant,
              "there is none, but there is '" + name + "', a misreading of the same setting",
              "If it holds your messages, rename it: mv '%s' '%s'. Else remove it."
                  .formatted(name, meant),
              null);
        });
  }

  private static String latin1(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  private static boolean isDirectory(String name) {
    try {
      return Files.isDirectory(Path.of(name));
    } catch (InvalidPathException e) {
      return false; // no directory can have this name here
    }
  }
}
