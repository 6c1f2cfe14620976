package io.escrowmq.commandline.sql;

import static java.util.Objects.requireNonNull;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.TerminalText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.ToIntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Reads a script from a file, from standard input or from the command line. */
final class ScriptOptions {
  /**
   * The maximum size of a script file. It exceeds the server's limit of 64 KiB of UTF-8, because
   * the same script is larger in UTF-16 with Windows line endings.
   */
  private static final int MAX_FILE_BYTES = 1 << 18;

  private static final Pattern PLACE = Pattern.compile("line (\\d{1,9}), column (\\d{1,9}): ");

  @Option(
      names = {"-e", "--execute"},
      paramLabel = "TEXT",
      description = "The script itself, instead of FILE")
  @Nullable String text;

  /**
   * Runs an action with the script. If the server's error names a line and column, prints that line
   * of the script with a marker below the column.
   */
  int withScript(AdminApiClient api, @Nullable String file, ToIntFunction<String> action) {
    if ((file == null) == (text == null)) {
      throw CliException.usage(
          "exactly one script is required", "Pass a file, - for standard input, or -e TEXT.");
    }
    String script = file == null ? requireNonNull(text) : read(api, file);
    try {
      return action.applyAsInt(script);
    } catch (CliException e) {
      Matcher place = PLACE.matcher(String.valueOf(e.getMessage()));
      if (!api.json && place.lookingAt()) {
        script
            .lines()
            .skip(Integer.parseInt(place.group(1)) - 1L)
            .findFirst()
            .ifPresent(line -> {
              api.err().println(TerminalText.singleLine(line));
              api.err()
                  .println(
                      " "
                              .repeat(
                                  Math.clamp(
                                      Integer.parseInt(place.group(2)) - 1L, 0, line.length()))
                          + "^");
            });
      }
      throw e;
    }
  }

  private static String read(AdminApiClient api, String file) {
    try (InputStream in =
        file.equals("-") ? api.environment().in() : Files.newInputStream(Path.of(file))) {
      byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
      if (bytes.length > MAX_FILE_BYTES) {
        throw CliException.usage(
            file + " is larger than 64 KiB", "Split the script into several jobs.");
      }
      return TextFileReader.decode(bytes);
    } catch (IOException e) {
      throw CliException.usage(
          "cannot read "
              + file
              + ": "
              + (e instanceof NoSuchFileException ? "there is no such file" : e.getMessage()),
          "Pass a text file with SQL, or the SQL itself with -e.");
    }
  }
}
