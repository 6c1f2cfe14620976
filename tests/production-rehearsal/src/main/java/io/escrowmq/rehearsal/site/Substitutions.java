package io.escrowmq.rehearsal.site;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Adapts the manual's hosts, ports, paths and retention to this computer, also where the manual
 * leaves them to a default. Nothing else in a block changes.
 */
public final class Substitutions {
  private static final List<String> HOSTS =
      List.of(
          "mq1",
          "mq2",
          "mq3",
          "db1",
          "db2",
          "db3",
          "db4",
          "apps",
          "apps-db",
          "staging",
          "staging-db",
          "staging-second-db",
          "lb");

  private static final List<Integer> PORTS = List.of(5432, 3306, 8080, 9876, 10911, 8082);

  /**
   * Leaves room for the further shards' ports above the first broker's, and the VIP ports below it.
   */
  private static final int PORT_SPACING = 16;

  private static final int PORT_COUNT = PORTS.size() * PORT_SPACING;
  private static final Pattern HOST = Pattern.compile("([\\w-]+)\\.bank\\.example");
  private static final Pattern PORT =
      Pattern.compile(
          PORTS.stream().map(String::valueOf).collect(Collectors.joining("|", "\\b(", ")\\b")));

  private static final String SERVER_SETTINGS = "\nescrowmq.bind-address: ";

  /**
   * The values that a server gets from the package, from a default, or because it listens on a
   * network. The machines have loopback addresses, which imply nothing.
   */
  private static final String IMPLIED_SETTINGS =
      """
      escrowmq.data-dir: /var/lib/escrowmq
      escrowmq.topics.auto-create: false
      escrowmq.security.enabled: true
      escrowmq.security.admin-user: admin
      escrowmq.security.admin-secret-file: /etc/escrowmq/admin-secret
      escrowmq.security.encryption-key-file: /etc/escrowmq/encryption-keys
      escrowmq.remoting.tls: enforced
      escrowmq.remoting.tls-certificate: /etc/escrowmq/tls.crt
      escrowmq.remoting.tls-key: /etc/escrowmq/tls.key
      server.ssl.certificate: /etc/escrowmq/tls.crt
      server.ssl.certificate-private-key: /etc/escrowmq/tls.key
      server.ssl.trust-certificate: /etc/escrowmq/ca.crt
      escrowmq.remoting.name-server-port: 9876
      escrowmq.remoting.port: 10911
      server.port: 8080
      """;

  private static final String IMPLIED_RETENTION =
      """
      escrowmq.storage.retention.max-age: 72h
      escrowmq.storage.decision-retention: 7d
      """;

  private final List<String> hosts = new ArrayList<>(HOSTS);
  private final String network;
  private final int firstPort;
  private final Duration retention;
  private boolean shortensRetention = true;

  Substitutions(String network, int firstPort, Duration retention) {
    this.network = network;
    this.firstPort = firstPort;
    this.retention = retention;
  }

  /** Chooses a random loopback network, and free ports below the ephemeral range. */
  public static Substitutions onFreePorts(Duration retention) {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    String network = "127." + random.nextInt(1, 255) + "." + random.nextInt(255) + ".";
    int firstPort =
        random
            .ints(100, 12_000, 32_000)
            .filter(first ->
                IntStream.range(first, first + PORT_COUNT)
                    .allMatch(port -> isFree(network + 1, port)))
            .findFirst()
            .orElseThrow(() ->
                new RehearsalFailure(
                    "No ports are free on "
                        + network
                        + "1. The rehearsal needs the loopback network 127.0.0.0/8."));
    return new Substitutions(network, firstPort, retention);
  }

  private static boolean isFree(String address, int port) {
    try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.ofLiteral(address))) {
      return probe.isBound();
    } catch (IOException taken) {
      return false;
    }
  }

  String address(String host) {
    if (!hosts.contains(host)) {
      throw new RehearsalFailure(
          "The manual names the host " + host + ", but the rehearsal has only " + HOSTS);
    }
    return network + (hosts.indexOf(host) + 1);
  }

  /** Returns the port that replaces one of the manual. */
  public int port(int documented) {
    return firstPort + PORTS.indexOf(documented) * PORT_SPACING;
  }

  public Duration retention() {
    return retention;
  }

  /** Leaves the retention of further blocks unchanged. */
  public void keepDocumentedRetention() {
    shortensRetention = false;
  }

  /** Directs the hosts of a block to staging's only server, and to its copies of the databases. */
  static String forStaging(String block) {
    return HOST.matcher(block)
        .replaceAll(host ->
            switch (host.group(1)) {
              case "db1", "db2" -> "staging-db.bank.example";
              case "db3", "db4" -> "staging-second-db.bank.example";
              default -> "staging.bank.example";
            });
  }

  /** Replaces the hosts and the password of the home database, as "Add a database" says. */
  static String forSecondDatabase(String block) {
    return block
        .replace("db1.bank.example", "db3.bank.example")
        .replace("db2.bank.example", "db4.bank.example")
        .replace("$DATABASE_PASSWORD", "$SECOND_PASSWORD");
  }

  /** The manual always calls a primary {@code db1} or {@code db3}. */
  void exchangeHosts(String primary, String standby) {
    Collections.swap(hosts, hosts.indexOf(primary), hosts.indexOf(standby));
  }

  /** Adapts a block to the machine with the given address and root directory. */
  String apply(String block, String address, Path root) {
    String text =
        PORT.matcher(withImpliedSettings(block))
            .replaceAll(port -> String.valueOf(port(Integer.parseInt(port.group()))));
    text = HOST.matcher(text).replaceAll(host -> address(host.group(1)));
    return (shortensRetention ? shortenRetention(text) : text)
        .replace("0.0.0.0", address)
        .replaceAll("(?<=advertised-address: )\\S+", address)
        .replaceAll("(?<=server_id = )\\d+", address.substring(network.length()))
        .replaceAll("(?<![\\w/])/(etc|var)/", Matcher.quoteReplacement(root.toString()) + "$0");
  }

  /** Spells out the settings that differ on this computer, so that they are adapted too. */
  private String withImpliedSettings(String block) {
    return block.contains(SERVER_SETTINGS)
        ? block + IMPLIED_SETTINGS + (shortensRetention ? IMPLIED_RETENTION : "")
        : block;
  }

  /** Retention and autovacuum run once a minute by default, so their intervals shrink too. */
  private String shortenRetention(String text) {
    if (text.contains("/postgresql.conf\n")) {
      return text + "autovacuum_naptime = 5s\n";
    }
    if (text.contains("mq tx export")) {
      // The export of a whole day would be incomplete.
      return text.replace(
          "--day \"$(date -u +%F)\" --zone UTC",
          "--from \"$(date -u -d '-5 sec' +%FT%TZ)\" --to \"$(date -u +%FT%TZ)\"");
    }
    if (!text.contains("retention.max-age: ")) {
      return text;
    }
    return text.replaceAll(
            "(?<=(retention\\.max-age|decision-retention): )\\S+", retention.toSeconds() + "s")
        + "escrowmq.storage.retention.allow-short: true\n"
        // By age alone, a partition is sealed only after 2,000 messages.
        + "escrowmq.storage.jdbc.bucket-bytes: 1MB\n"
        + "escrowmq.storage.jdbc.retention-interval-ms: 5000\n";
  }
}
