package io.escrowmq.openmessaging.core;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parsed and validated attributes of an access point.
 *
 * @param servers the {@code host:port} of each name server, separated by semicolons
 * @param user empty if the servers do not require authentication
 * @param secret the user's secret
 * @param namespace the namespace of unqualified queue names; empty for no namespace
 * @param producerId the producer group, whose members answer each other's check-backs; empty for a
 *     default
 * @param consumerId the consumer group, whose members share the messages of a queue; empty for a
 *     default
 * @param timeoutMs the request timeout
 * @param ackTimeoutMs a message that is not acknowledged within this time is redelivered
 * @param retryDelayMs the delay before the first retry of a message whose listener failed; later
 *     retries wait longer
 * @param concurrency the maximum number of concurrent listener calls
 */
public record DriverSettings(
    String servers,
    String user,
    String secret,
    String namespace,
    String producerId,
    String consumerId,
    int timeoutMs,
    int ackTimeoutMs,
    int retryDelayMs,
    int concurrency) {

  /** The group of producers and consumers that have no configured id. */
  public static final String COMMON_ID = "openmessaging";

  private static final Pattern SERVER = Pattern.compile("[^\\s:/@]+:[0-9]{1,5}");
  private static final Pattern ILLEGAL_ID_CHARACTER = Pattern.compile("[^a-zA-Z0-9_-]");
  private static final int MAX_ID_LENGTH = 120;
  private static final int DAY_MS = 86_400_000;

  /**
   * Parses attributes. Case and underscores in names are ignored, so that the spelling of either
   * API version works.
   *
   * @throws DriverException if a value is invalid; the message names the attribute
   */
  public static DriverSettings of(Map<String, String> attributes) {
    Attributes known = Attributes.of(attributes);
    if (!known.text("securitytoken").isEmpty()) {
      throw invalidSetting(
          "a security token is set, but EscrowMQ only authenticates with a user and a secret");
    }
    String region = known.text("region");
    return new DriverSettings(
        servers(known.text("accesspoints", "endpoint")),
        known.text("accountid", "accesskey"),
        known.text("accountkey", "secretkey"),
        region.substring(region.indexOf(':') < 0 ? region.length() : region.indexOf(':') + 1),
        known.text("producerid", "groupid"),
        known.text("consumerid", "groupid"),
        known.number("OPERATION_TIMEOUT", 3_000, DAY_MS),
        known.number("ACK_TIMEOUT", 60_000, DAY_MS / 2),
        known.number("RETRY_DELAY", 10_000, DAY_MS / 2),
        known.number("CONCURRENCY", 20, 1_000));
  }

  /**
   * Returns the producer group. If no id is configured, a producer that answers check-backs uses
   * the name of the top-level class that contains its listener. That name is stable across restarts
   * and differs between applications.
   */
  public String producerGroup(@Nullable Object checkListener) {
    if (!producerId.isEmpty()) {
      return producerId;
    }
    if (checkListener == null) {
      return COMMON_ID;
    }
    String outermost = checkListener.getClass().getName().replaceFirst("\\$.*", "");
    String id = ILLEGAL_ID_CHARACTER.matcher(outermost).replaceAll("-");
    return id.substring(Math.max(0, id.length() - MAX_ID_LENGTH));
  }

  /** Returns the consumer group. */
  public String consumerGroup() {
    return consumerId.isEmpty() ? COMMON_ID : consumerId;
  }

  /** Returns the servers and the user, but not the secret. */
  @Override
  public String toString() {
    return servers + (user.isEmpty() ? "" : " as " + user);
  }

  private static String servers(String text) {
    String[] all = text.strip().split("\\s*[,;]\\s*");
    for (String each : all) {
      if (!SERVER.matcher(each).matches()) {
        throw invalidSetting(
            "\"%s\" is not a server address: write host:port, with the port".formatted(each)
                + " of its name server, for example localhost:9876");
      }
    }
    return String.join(";", all);
  }

  private static DriverException invalidSetting(String text) {
    return new DriverException(DriverErrorCode.BAD_SETTING, text);
  }

  /** Attributes, keyed by their names in lower case and without underscores. */
  private record Attributes(Map<String, String> values) {

    static Attributes of(Map<String, String> attributes) {
      Map<String, String> values = new HashMap<>();
      attributes.forEach((name, value) -> values.put(normalize(name), value.strip()));
      return new Attributes(values);
    }

    private static String normalize(String name) {
      return name.replace("_", "").toLowerCase(Locale.ROOT);
    }

    String text(String... names) {
      for (String name : names) {
        String value = values.get(name);
        if (value != null) {
          return value;
        }
      }
      return "";
    }

    int number(String name, int defaultValue, int max) {
      String value = text(normalize(name));
      if (value.isEmpty()) {
        return defaultValue;
      }
      if (value.matches("[0-9]{1,9}")) {
        int number = Integer.parseInt(value);
        if (number >= 1 && number <= max) {
          return number;
        }
      }
      throw invalidSetting(name + " is \"" + value + "\", but must be a number from 1 to " + max);
    }
  }
}
