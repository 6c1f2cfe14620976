package io.escrowmq.server.settings;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.storage.jdbc.database.JdbcOptions;
import io.escrowmq.storage.jdbc.database.JdbcUrl;
import io.escrowmq.tables.TableSchema;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/** The settings of an application's outbox table whose relay runs in the server. */
public record OutboxOptions(
    @Nullable String url,
    @Nullable String username,
    @Nullable String password,
    @Nullable Path passwordFile,
    @Nullable String schema,
    @Nullable String sendAs,
    @DefaultValue("*") String topics,
    @Nullable Duration keepSent) {

  /** Precedes the name of an outbox in its settings. */
  public static final String PREFIX = EscrowSettings.PREFIX + ".outbox";

  private static final Duration MIN_KEEP_SENT = Duration.ofSeconds(1);
  private static final Duration MAX_KEEP_SENT = Duration.ofDays(30);

  public OutboxOptions {
    schema = schema == null || schema.isBlank() ? null : schema;
    sendAs = sendAs == null || sendAs.isBlank() ? null : sendAs;
  }

  /** Returns the topics to which the outbox with this name may send. */
  public TopicAllowlist allowedTopics(String name) {
    return TopicAllowlist.of(PREFIX + "." + name + ".topics", topics);
  }

  /** Returns the address and the login of the database. Reads the password's file. */
  public JdbcOptions database(String name) {
    String secret =
        SecretFileReader.read(PREFIX + "." + name + ".password-file", passwordFile, password);
    Map<String, String> options = new HashMap<>();
    options.put("url", Objects.toString(url, ""));
    options.put("username", Objects.toString(username, ""));
    options.put("password", Objects.toString(secret, ""));
    options.put("password-file", Objects.toString(passwordFile, ""));
    options.values().removeIf(String::isEmpty);
    return JdbcOptions.of(options);
  }

  void check(String name, RangeValidator validator) {
    String key = "outbox." + name;
    validator
        .require(
            key + ".keep-sent",
            keepSent == null
                || (keepSent.compareTo(MIN_KEEP_SENT) >= 0
                    && keepSent.compareTo(MAX_KEEP_SENT) <= 0),
            " is 1s to 30d, not " + keepSent)
        .parses(key + ".schema", () -> TableSchema.of(schema))
        .parses(key + ".topics", () -> allowedTopics(name));
    if (url != null) {
      validator.parses(key + ".url", () -> JdbcUrl.of(url));
    }
  }

  /** Checks the required settings and the password's file. */
  void checkComplete(String name, boolean authentication) {
    if (url == null) {
      throw invalid(
          name,
          "url is missing",
          "Name the application's database, for example jdbc:postgresql://db:5432/bank.");
    }
    if (authentication && sendAs == null) {
      throw invalid(
          name,
          "send-as is missing",
          "Name the EscrowMQ user whose permissions apply to the rows.");
    }
    if (!authentication && sendAs != null) {
      throw invalid(
          name,
          "send-as has no effect without authentication",
          "Set escrowmq.security.enabled=true, or remove the setting.");
    }
    JdbcOptions _ = database(name);
  }

  private static NodeStartException invalid(String name, String problem, String remedy) {
    String key = PREFIX + "." + name;
    return new NodeStartException("An outbox cannot be relayed", key, key + "." + problem, remedy);
  }

  /** Omits the password and the URL, which may contain one. */
  @Override
  public String toString() {
    return "the settings of an outbox";
  }
}
