package io.escrowmq.server.settings;

import static java.util.Map.entry;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The replacements for common keys of RocketMQ's {@code broker.conf}. A search for a similar name
 * finds no setting or a wrong one for these keys.
 */
final class ReplacedSettings {

  /** The corresponding setting for each RocketMQ key, with a note if the values differ. */
  private static final Map<String, String> ROCKETMQ =
      Map.ofEntries(
          entry("aclEnable", "security.enabled"),
          entry("authenticationEnabled", "security.enabled"),
          entry("authorizationEnabled", "security.enabled"),
          entry("autoCreateSubscriptionGroup", "topics.auto-create"),
          entry("autoCreateTopicEnable", "topics.auto-create"),
          entry("brokerClusterName", "cluster.name"),
          entry("brokerIP1", "advertised-address"),
          entry("brokerName", "cluster.broker-name"),
          entry("defaultTopicQueueNums", "topics.default-queues"),
          entry("fileReservedTime", "storage.retention.max-age, with a unit such as 72h"),
          entry(
              "flushDiskType",
              "storage.durability: durable (the default) for SYNC_FLUSH, written for ASYNC_FLUSH"),
          entry("listenPort", "remoting.port"),
          entry("storePathRootDir", "data-dir, which needs a directory of its own"),
          entry("transactionCheckInterval", "transactions.check-interval, with a unit such as 30s"),
          entry("transactionCheckMax", "transactions.check-max"),
          entry("transactionTimeOut", "transactions.check-first, with a unit such as 6s"));

  private ReplacedSettings() {}

  /** Returns the remedy for a replaced key, which may have any spelling and may lack the prefix. */
  static Optional<String> remedy(String key) {
    String wanted = normalize(key);
    if (wanted.startsWith("intake")) {
      return Optional.of(
          "Replace escrowmq.intake with escrowmq.outbox, and run './mq table convert-intake'; see docs/operating/upgrading.md.");
    }
    if (wanted.equals("preset")) {
      return Optional.of(
          "A server on a network has users and TLS without a preset. Replace the setting as in docs/operating/upgrading.md#the-preset.");
    }
    return ROCKETMQ.entrySet().stream()
        .filter(setting -> normalize(setting.getKey()).equals(wanted))
        .map(setting -> "Replace this RocketMQ setting with escrowmq." + setting.getValue() + ".")
        .findFirst();
  }

  private static String normalize(String key) {
    return key.toLowerCase(Locale.ROOT).replaceAll("^" + EscrowSettings.PREFIX + "|[._-]", "");
  }
}
