package io.escrowmq.commandline.common;

import io.escrowmq.codec.TextFileReader;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Obtains a user's new secret from the terminal or from a file. The secret is never an argument,
 * because other users of this machine can see command lines and shells keep a history.
 */
public final class SecretOptions {

  @Option(names = "--secret", description = "Prompt for a new secret on this terminal")
  boolean prompt;

  @Option(
      names = "--secret-file",
      paramLabel = "FILE",
      description = "Read the new secret from the first line of this file")
  @Nullable Path file;

  public boolean isRequested() {
    return prompt || file != null;
  }

  @SuppressWarnings("SystemConsoleNull") // System.console() may return null
  public String read(String user) {
    if (file != null) {
      return fromFile(file);
    }
    Console console = System.console();
    if (console == null || !console.isTerminal()) {
      throw CliException.usage(
          "there is no terminal on which to prompt for the secret of " + user,
          "Pass the secret in a file: --secret-file FILE.");
    }
    char[] first = console.readPassword("New secret of %s: ", user);
    char[] again = console.readPassword("Repeat the secret: ");
    if (first == null || !Arrays.equals(first, again)) {
      throw CliException.usage("the two secrets do not match; nothing was changed", "Try again.");
    }
    return new String(first);
  }

  private static String fromFile(Path file) {
    try {
      String secret = TextFileReader.firstLine(file);
      if (secret.isEmpty()) {
        throw CliException.usage(
            file + " is empty", "Put the secret on the first line of the file.");
      }
      return secret;
    } catch (IOException e) {
      throw CliException.usage(
          "cannot read a secret from " + file + " (" + e + ")", "Specify a readable text file.");
    }
  }
}
