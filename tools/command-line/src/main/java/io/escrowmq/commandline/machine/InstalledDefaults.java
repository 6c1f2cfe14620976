package io.escrowmq.commandline.machine;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.server.settings.CommandSettingsBinder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Makes {@code --data} default to the data directory of the locally installed server.
 *
 * @param config the server's settings file; null in a source tree
 */
public record InstalledDefaults(@Nullable Path config) implements IDefaultValueProvider {

  /**
   * Returns the settings file named by {@code MQ_CONFIG}, which an installation's launcher script
   * sets; null if the variable is unset.
   */
  public static @Nullable Path settings() {
    String file = System.getenv("MQ_CONFIG");
    return file == null || file.isBlank() ? null : Path.of(file);
  }

  @Override
  @SuppressWarnings("NullAway") // null selects the option's own default
  public @Nullable String defaultValue(ArgSpec argument) {
    if (!(argument instanceof OptionSpec option) || !option.longestName().equals("--data")) {
      return null;
    }
    String variable = System.getenv("ESCROWMQ_DATA_DIR");
    if (variable != null && !variable.isBlank()) {
      return variable;
    }
    return config == null ? null : CommandSettingsBinder.dataDirectory(config).orElse(null);
  }

  /**
   * Returns {@code file} after checking that it is readable and is a YAML or properties file.
   * Returns null for null.
   *
   * @throws CliException if the file cannot be read
   */
  public static @Nullable Path existing(@Nullable Path file) {
    if (file != null && !Files.isReadable(file)) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          file + (Files.exists(file) ? " may not be read by this account" : " does not exist"),
          Files.exists(file)
              ? "Run this as root or as the server's account, for example with sudo."
              : "Specify the server's settings file.");
    }
    if (file != null && !file.toString().matches(".*\\.(ya?ml|properties)")) {
      throw CliException.usage(
          file + " has an unsupported file name extension",
          "The file name must end in .yaml, .yml or .properties.");
    }
    return file;
  }
}
