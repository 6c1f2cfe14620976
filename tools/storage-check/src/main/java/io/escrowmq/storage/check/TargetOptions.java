package io.escrowmq.storage.check;

import io.escrowmq.storage.jdbc.JdbcStorageProvider;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for the database to check and its credentials. */
final class TargetOptions {

  @Option(
      names = "--storage",
      paramLabel = "TYPE",
      description = "The engine: jdbc (default), which needs --url, or the engine of a plug-in.")
  private String engine = JdbcStorageProvider.ID;

  @Option(
      names = "--url",
      paramLabel = "URL",
      description =
          "The empty schema: jdbc:postgresql://HOST:PORT/DATABASE?currentSchema=SCHEMA, or the"
              + " empty database: jdbc:mysql://HOST:PORT/DATABASE (also TiDB and OceanBase), or the same with jdbc:mariadb:.")
  private @Nullable String url;

  @Option(names = "--user", paramLabel = "NAME", description = "Database user (as in the URL).")
  private @Nullable String user;

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description = "File whose first line is the password of --user.")
  private @Nullable Path passwordFile;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description =
          "A setting of the engine, storage.TYPE.*; repeatable. $${NAME} in a value stands"
              + " for an environment variable; use this for passwords.")
  private List<String> settings = List.of();

  boolean namesPlugin() {
    return !engine.equals(JdbcStorageProvider.ID);
  }

  /** Returns the target, or fails like {@link PluginTarget#of}. */
  PluginTarget pluginTarget() {
    return PluginTarget.of(engine, settings);
  }

  /** Returns the target, or fails like {@link CheckTarget#of}. */
  CheckTarget target() {
    if (url == null) {
      throw new IllegalArgumentException("Missing required option: '--url=URL'");
    }
    List<String> all = new ArrayList<>(settings);
    if (user != null) {
      all.add(CheckTarget.PREFIX + "username=" + user);
    }
    if (passwordFile != null) {
      all.add(CheckTarget.PREFIX + "password-file=" + passwordFile);
    }
    return CheckTarget.of(url, all);
  }
}
