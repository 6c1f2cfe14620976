package io.escrowmq.openmessaging.core;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The attributes of an access point, read and checked.
 *
 * @param servers {@code host:port} of name servers, several separated by semicolons
 * @param user empty if the servers ask nobody who they are
 * @param secret the user's
 * @param namespace which queues are meant by names without one; empty for those outside of any
 * @param producerId producers of one id answer for each other's transactions; empty for a default
 * @param consumerId consumers of one id share the messages of a queue; empty for a default
 * @param timeoutMs for one request
 * @param ackTimeoutMs a message that is not acknowledged by then is delivered again
 * @param retryDelayMs a message whose listener failed is delivered again after this time, and later
 *     each further time
 * @param concurrency listener calls at a time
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

  /** Of producers and consumers that have no id of their own. */
  public static final String COMMON_ID = "openmessaging";

  private static final Pattern SERVER = Pattern.compile("[^\\s:/@]+:[0-9]{1,5}");
  private static final Pattern NOT_IN_IDS = Pattern.compile("[^a-zA-Z0-9_-]");
  private static final int LONGEST_ID = 120;
  private static final int DAY_MS = 86_400_000;

  /**
   * Reads attributes. Case and underscores in their names do not matter, so that each line of the
   * API keeps its own way of writing them.
   *
   * @throws DriverException if one has a wrong value; it names the attribute
   */
  public static DriverSettings of(Map<String, String> attributes) {
    Attributes known = Attributes.of(attributes);
    if (!known.text("securitytoken").isEmpty()) {
      throw wrong("a security token is set, and these servers know users with secrets only");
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
   * Id of a producer. Without one in the attributes, producers that answer the server's questions
   * take the class in which their listener is written: the same after a restart, and another one in
   * each application.
   */
  public String producerGroup(@Nullable Object checkListener) {
    if (!producerId.isEmpty()) {
      return producerId;
    }
    if (checkListener == null) {
      return COMMON_ID;
    }
    String outermost = checkListener.getClass().getName().replaceFirst("\\$.*", "");
    String id = NOT_IN_IDS.matcher(outermost).replaceAll("-");
    return id.substring(Math.max(0, id.length() - LONGEST_ID));
  }

  /** Without the secret. */
  @Override
  public String toString() {
    return servers + (user.isEmpty() ? "" : " as " + user);
  }

  private static String servers(String text) {
    String[] all = text.strip().split("\\s*[,;]\\s*");
    for (String each : all) {
      if (!SERVER.matcher(each).matches()) {
        throw wrong(
            "\"%s\" is not the address of a server: write host:port, with the port".formatted(each)
                + " of its name server, for example localhost:9876");
      }
    }
    return String.join(";", all);
  }

  private static DriverException wrong(String text) {
    return new DriverException(Problem.BAD_SETTING, text);
  }

  /** Attributes by their names in lower case and without underscores. */
  private record Attributes(Map<String, String> values) {

    static Attributes of(Map<String, String> attributes) {
      Map<String, String> values = new HashMap<>();
      attributes.forEach((name, value) -> values.put(plain(name), value.strip()));
      return new Attributes(values);
    }

    private static String plain(String name) {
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

    int number(String name, int otherwise, int most) {
      String value = text(plain(name));
      if (value.isEmpty()) {
        return otherwise;
      }
      if (value.matches("[0-9]{1,9}")) {
        int number = Integer.parseInt(value);
        if (number >= 1 && number <= most) {
          return number;
        }
      }
      throw wrong(name + " is \"" + value + "\", and has to be a number from 1 to " + most);
    }
  }
}
