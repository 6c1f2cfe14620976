package io.escrowmq.server.settings;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.node.NodeStartException;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Reads a secret from a file that a setting names. */
final class SecretFileReader {

  /** The suffix that turns a secret's setting into the setting for its file. */
  static final String SUFFIX = "-file";

  private SecretFileReader() {}

  /**
   * Returns the first line of the file if a file is configured; otherwise the directly configured
   * value.
   */
  static @Nullable String read(String setting, @Nullable Path file, @Nullable String set) {
    if (file == null) {
      return set;
    }
    String where = setting + "=" + file;
    if (set != null && !set.isEmpty()) {
      String other = setting.substring(0, setting.length() - SUFFIX.length());
      throw invalid(where, other + " is set too", "Set only one of the two.", null);
    }
    try {
      String secret = TextFileReader.firstLine(file);
      if (secret.isEmpty()) {
        throw invalid(where, "the file is empty", "Write the password into its first line.", null);
      }
      return secret;
    } catch (IOException e) {
      throw invalid(where, e.toString(), "Specify a text file that the server can read.", e);
    }
  }

  private static NodeStartException invalid(
      String where, String why, String remedy, @Nullable Exception cause) {
    return new NodeStartException("A password cannot be read", where, why, remedy, cause);
  }
}
