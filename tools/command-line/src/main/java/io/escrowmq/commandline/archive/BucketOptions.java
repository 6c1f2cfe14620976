package io.escrowmq.commandline.archive;

import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.machine.InstalledDefaults;
import io.escrowmq.server.settings.ArchiveOptionsFactory;
import io.escrowmq.server.settings.ArchiveSettings;
import io.escrowmq.server.settings.CommandSettingsBinder;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.server.settings.SettingsReport;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of the commands that use the bucket without a server. */
public final class BucketOptions {

  private static final String PREFIX = ArchiveSettings.PREFIX + ".";

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "The server's settings file, which names the bucket; default: the file of this installation")
  private @Nullable Path file;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description =
          "A setting of the archive, for example archive.url=file:/mnt/archive; repeatable")
  private Map<String, String> overrides = new LinkedHashMap<>();

  /** Whether {@code --config} or {@code --set} was given. */
  public boolean isPresent() {
    return file != null || !overrides.isEmpty();
  }

  /**
   * Reads the archive's settings from the settings file and {@code --set}. Errors in other settings
   * are ignored, so that the archive can be read even if the server would not start.
   */
  public ArchiveOptions read() {
    Map<String, String> values = new LinkedHashMap<>();
    SettingsReport report =
        SettingsReport.of(
            InstalledDefaults.existing(file == null ? InstalledDefaults.settings() : file));
    report.set().stream()
        .filter(it -> it.setting().startsWith(PREFIX))
        .forEach(it -> values.put(it.setting(), it.value()));
    // Drop max-age, which validation would compare with the store's retention. The retention is not
    // read here, and these commands delete no messages.
    values.remove(PREFIX + "max-age");
    overrides.forEach((key, value) ->
        values.put(
            key.startsWith(EscrowSettings.PREFIX + ".") ? key : EscrowSettings.PREFIX + "." + key,
            value));
    return ArchiveOptionsFactory.from(CommandSettingsBinder.bind(values))
        .orElseThrow(() ->
            report.problems().isEmpty()
                ? CliException.usage(
                    "no archive is configured",
                    "Name the server's settings with --config FILE, or the bucket with --set archive.url=URL.")
                : report.problems().getFirst());
  }
}
