package io.escrowmq.commandline.machine;

import io.escrowmq.server.settings.SettingsText;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Lets {@code --data} stand for the directory of the server that is installed here.
 *
 * @param config its settings; null in a source tree
 */
public record InstalledDefaults(@Nullable Path config) implements IDefaultValueProvider {

  /** The file that the command of an installation names; null without one. */
  public static @Nullable Path settings() {
    String file = System.getenv("MQ_CONFIG");
    return file == null || file.isBlank() ? null : Path.of(file);
  }

  @Override
  @SuppressWarnings("NullAway") // null stands for the default of the option itself
  public @Nullable String defaultValue(ArgSpec argument) {
    if (!(argument instanceof OptionSpec option) || !option.longestName().equals("--data")) {
      return null;
    }
    String variable = System.getenv("ESCROWMQ_DATA_DIR");
    if (variable != null && !variable.isBlank()) {
      return variable;
    }
    return config == null ? null : SettingsText.dataDirectory(config).orElse(null);
  }
}
