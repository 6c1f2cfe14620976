package io.escrowmq.commandline;

import io.escrowmq.node.NodeSettings;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.node.OfflineStore;
import io.escrowmq.node.StorageCopy.Side;
import io.escrowmq.server.files.OwnerOnly;
import io.escrowmq.server.files.Problems;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.server.settings.NodeSettingsFactory;
import io.escrowmq.server.settings.SettingsText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * A store as commands name it: {@code TYPE[:DIR]}, and the settings that a server would have
 * besides.
 */
public final class StoreOption {

  private static final String DEFAULT_DIRECTORY = "./data";
  private static final String SERVER_SETTING = EscrowSettings.PREFIX + ".";

  private StoreOption() {}

  /** The store of a server to be, as the commands that fill one are told it. */
  public static final class Target {

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    @Option(
        names = "--to",
        required = true,
        paramLabel = "TYPE[:DIR]",
        description =
            "Engine and data directory of the server to be, as in server --storage TYPE --data"
                + " DIR (DIR: ./data).")
    private String to;

    @Option(
        names = "--to-set",
        paramLabel = "KEY=VALUE",
        description =
            "A setting of the server to be, for example storage.jdbc.url=...; repeatable. $${NAME}"
                + " in it stands for an environment variable: write passwords so.")
    private List<String> settings = List.of();

    /** What was typed describes this store. */
    public Side side() {
      return Typed.parse(command, () -> StoreOption.side("--to", to, settings));
    }

    /** As it was typed. */
    @Override
    public String toString() {
      return to;
    }
  }

  /**
   * The store that a server with these settings would open.
   *
   * @param option name of the command's option; the one for settings ends in {@code -set}
   * @param store {@code TYPE} or {@code TYPE:DIR}
   * @param settings {@code KEY=VALUE} each, with or without the prefix of our keys
   * @throws IllegalArgumentException if that does not describe a store; says why and what to do
   */
  public static Side side(String option, String store, List<String> settings) {
    int colon = store.indexOf(':');
    String type = colon < 0 ? store : store.substring(0, colon);
    String directory = colon < 0 ? DEFAULT_DIRECTORY : store.substring(colon + 1);
    if (type.isBlank() || directory.isBlank()) {
      throw new IllegalArgumentException(option + " wants TYPE or TYPE:DIR, not '" + store + "'");
    }
    Map<String, String> values = new LinkedHashMap<>();
    for (String setting : settings) {
      int equals = setting.indexOf('=');
      if (equals < 1) {
        throw new IllegalArgumentException(option + "-set wants KEY=VALUE, not '" + setting + "'");
      }
      String key = setting.substring(0, equals);
      values.put(
          key.startsWith(SERVER_SETTING) ? key : SERVER_SETTING + key,
          setting.substring(equals + 1));
    }
    values.put(SERVER_SETTING + "storage.type", type);
    values.put(SERVER_SETTING + "data-dir", directory);
    return side(option, values);
  }

  /**
   * Creates the data directory of a store to be, if it is missing, so that other accounts of the
   * machine cannot read what is copied into it.
   *
   * @throws CliException if it cannot be created
   */
  public static void createDirectory(Side target) {
    @Nullable Path directory = target.settings().directory().toAbsolutePath().getParent();
    if (directory == null) {
      return;
    }
    try {
      OwnerOnly.create(directory);
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED,
          directory + " cannot be created (" + e + ")",
          "Name a directory in which this account may write.");
    }
  }

  /** What to do with a store that was filled. */
  static String advice(Side target, Target store) {
    return OfflineStore.isSharded(target)
        ? "start this server on " + store + ", and the others without data: they fetch everything"
        : "start the server on " + store;
  }

  private static Side side(String option, Map<String, String> values) {
    try {
      EscrowSettings settings = SettingsText.bind(values);
      if (settings.cluster().shards() > 0) {
        throw new IllegalArgumentException(
            ("%s: cluster.shards=%s makes several stores of one database, and this command knows"
                    + " one store only. Name a store without cluster.shards; to bring messages to"
                    + " servers that share a database, send them there")
                .formatted(option, settings.cluster().shards()));
      }
      NodeSettings node = NodeSettingsFactory.from(settings);
      String url = node.storage().options().get("url");
      String where = url == null ? node.storage().directory().toString() : withoutSecrets(url);
      return new Side(node.storageType(), node.storage(), node.storageType() + " in " + where);
    } catch (NodeStartException e) {
      throw new IllegalArgumentException(
          Problems.all(e)
              .map(it -> it.what() + ": " + it.where() + ": " + it.why() + ". " + it.remedy())
              .collect(Collectors.joining("\n", option + ": ", "")),
          e);
    }
  }

  /** The URL with the schema, but with no other parameter: one may be a password. */
  static String withoutSecrets(String url) {
    StringBuilder shown =
        new StringBuilder(url.replaceFirst("[?;].*", "").replaceFirst("//.*@", "//"));
    java.util.regex.Matcher schema =
        java.util.regex.Pattern.compile("[?&;](currentSchema=[^&;]*)").matcher(url);
    if (schema.find()) {
      shown.append('?').append(schema.group(1));
    }
    return shown.toString();
  }
}
