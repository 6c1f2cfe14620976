package io.escrowmq.server.overview;

import io.escrowmq.spi.protocol.devices.DeviceTrouble;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/**
 * The console page and the command that show a finding's details. Names are escaped, because they
 * may contain characters that are special in URLs and shells.
 */
record DetailsLink(String page, String command) {

  static final DetailsLink CLUSTER = new DetailsLink("cluster", "cluster show");

  static DetailsLink job(String name) {
    return new DetailsLink("sql/" + name, "sql show " + name);
  }

  static DetailsLink permissions(String user) {
    return new DetailsLink("access/" + urlEncode(user), "acl show " + shellQuote(user));
  }

  static DetailsLink topic(String name) {
    return new DetailsLink("messages?topic=" + urlEncode(name), "topic show " + shellQuote(name));
  }

  static DetailsLink group(String name) {
    return new DetailsLink("groups/" + urlEncode(name), "group show " + shellQuote(name));
  }

  static DetailsLink audit(String action, String subject) {
    return new DetailsLink(
        "audit?action=" + action + "&subject=" + urlEncode(subject),
        "audit --action " + action + " --subject " + shellQuote(subject) + " --json");
  }

  static DetailsLink deadLetters(String group) {
    return new DetailsLink(
        "dead-letters/" + urlEncode(group), "dead-letter show " + shellQuote(group));
  }

  static DetailsLink offsetDeletion(String group, String topic) {
    return new DetailsLink(
        group(group).page(),
        "group reset %s %s --delete-offsets".formatted(shellQuote(group), shellQuote(topic)));
  }

  static DetailsLink stream(String name) {
    return new DetailsLink("streams/" + urlEncode(name), "streams show " + shellQuote(name));
  }

  static DetailsLink device(DeviceTrouble it) {
    String id = it.subject();
    return new DetailsLink(
        "devices?open=" + urlEncode(id) + "&of=" + urlEncode(it.user()),
        "device show "
            + (it.user().isEmpty() ? "" : "--of " + shellQuote(it.user()) + " ")
            + (id.startsWith("-") ? "-- " : "")
            + shellQuote(id));
  }

  /**
   * Returns the command with {@code --broker NAME} appended, unless the command queries all brokers
   * or finds the broker itself.
   */
  String commandFor(String broker) {
    return command.matches(
            "(?s)(cluster differences|cluster status|ddl|doctor|device|group reset|group update|link|outbox|recovery|streams|user keys)\\b.*")
        ? command
        : command + " --broker " + broker;
  }

  static String urlEncode(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8);
  }

  static String shellQuote(String name) {
    return name.matches("[\\w-]+") ? name : "'" + name.replace("'", "'\\''") + "'";
  }
}
