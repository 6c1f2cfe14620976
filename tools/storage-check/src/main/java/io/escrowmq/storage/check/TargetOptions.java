package io.escrowmq.storage.check;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for the database to check and its credentials. */
final class TargetOptions {

  @Option(
      names = "--url",
      required = true,
      paramLabel = "URL",
      description =
          "The empty schema: jdbc:postgresql://HOST:PORT/DATABASE?currentSchema=SCHEMA, or the"
              + " empty database: jdbc:mysql://HOST:PORT/DATABASE (also TiDB and OceanBase), or the same with jdbc:mariadb:.")
  private String url;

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
          "A setting of the engine, storage.jdbc.*; repeatable. $${NAME} in a value stands"
              + " for an environment variable; use this for passwords.")
  private List<String> settings = List.of();

  /** Returns the target, or fails like {@link CheckTarget#of}. */
  CheckTarget target() {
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
