package io.escrowmq.broker.settings;

import io.escrowmq.stream.coordinator.StreamLimits;
import io.escrowmq.tx.rules.CheckPolicy;
import java.time.Duration;
import java.util.List;

/**
 * What an operator chose for a broker. All defaults are here.
 *
 * @param cluster cluster name, also a routable topic name
 * @param name broker name, also a routable topic name
 * @param region the MSG_REGION given to producers and messages
 * @param topics how topics and groups come to be
 * @param limits bounds on sizes and numbers
 * @param timings how often and how long
 * @param transactions how undecided transactions are treated
 * @param security whether clients are asked who they are
 * @param retention when messages are deleted
 * @param streams what a stream application may use
 */
public record BrokerSettings(
    String cluster,
    String name,
    String region,
    Topics topics,
    Limits limits,
    Timings timings,
    TransactionRules transactions,
    SecuritySettings security,
    RetentionRules retention,
    StreamLimits streams) {

  public static final BrokerSettings DEFAULT =
      new BrokerSettings(
          "DefaultCluster",
          "escrowmq",
          "DefaultRegion",
          Topics.DEFAULT,
          Limits.DEFAULT,
          Timings.DEFAULT,
          TransactionRules.DEFAULT,
          SecuritySettings.OPEN,
          RetentionRules.DEFAULT,
          StreamLimits.DEFAULT);

  public BrokerSettings {
    TopicNames.requireLegal("cluster name", cluster);
    TopicNames.requireLegal("broker name", name);
  }

  public BrokerSettings withName(String changed) {
    return new BrokerSettings(
        cluster,
        changed,
        region,
        topics,
        limits,
        timings,
        transactions,
        security,
        retention,
        streams);
  }

  public BrokerSettings withTopics(Topics changed) {
    return new BrokerSettings(
        cluster,
        name,
        region,
        changed,
        limits,
        timings,
        transactions,
        security,
        retention,
        streams);
  }

  public BrokerSettings withLimits(Limits changed) {
    return new BrokerSettings(
        cluster,
        name,
        region,
        topics,
        changed,
        timings,
        transactions,
        security,
        retention,
        streams);
  }

  public BrokerSettings withChecks(CheckPolicy changed) {
    TransactionRules rules = transactions.withChecks(changed);
    return new BrokerSettings(
        cluster, name, region, topics, limits, timings, rules, security, retention, streams);
  }

  public BrokerSettings withSecurity(SecuritySettings changed) {
    return new BrokerSettings(
        cluster, name, region, topics, limits, timings, transactions, changed, retention, streams);
  }

  public BrokerSettings withRetention(RetentionRules changed) {
    return new BrokerSettings(
        cluster, name, region, topics, limits, timings, transactions, security, changed, streams);
  }

  public BrokerSettings withStreams(StreamLimits changed) {
    return new BrokerSettings(
        cluster, name, region, topics, limits, timings, transactions, security, retention, changed);
  }

  /**
   * How topics and groups come to be, and how often a message is tried.
   *
   * @param autoCreate true if a send to an unknown topic creates it and a heartbeat of an unknown
   *     group creates that
   * @param queues queues of the auto-create template; an auto-created topic has the lesser of this
   *     and what the producer wants
   * @param maxReconsumeTimes attempts after the first before a message goes to the dead letters,
   *     unless the client says otherwise
   * @param delayLevels the delays of the levels 1, 2, ...
   * @param checkMessageType true if a topic with the attribute {@code message.type} refuses
   *     messages of other kinds
   */
  public record Topics(
      boolean autoCreate,
      int queues,
      int maxReconsumeTimes,
      List<Duration> delayLevels,
      boolean checkMessageType) {

    /** Auto-creation with 8 queues, 16 attempts, RocketMQ's 18 delay levels. */
    public static final Topics DEFAULT =
        new Topics(true, 8, 16, DelayLevels.parse(DelayLevels.DEFAULT_TEXT), true);

    public Topics {
      delayLevels = List.copyOf(delayLevels);
      Positive.require("queues", queues);
      Positive.require("maxReconsumeTimes", maxReconsumeTimes);
    }

    public Topics withAutoCreate(boolean changed) {
      return new Topics(changed, queues, maxReconsumeTimes, delayLevels, checkMessageType);
    }
  }

  /**
   * Bounds on sizes and numbers.
   *
   * @param maxMessageBytes largest body
   * @param maxInFlightBytes messages accepted and not yet stored; beyond it sends are refused
   * @param maxPullMessages most messages in one pull answer, whatever the client wishes
   * @param pullBytes size of a pull answer for clients that do not say
   * @param maxPullBytes largest pull answer, whatever the client wishes; one larger message is
   *     still given alone
   * @param maxWaitingPulls pulls that may wait for messages at once
   * @param maxQueuesPerTopic most read or write queues
   * @param maxDelay longest delivery delay
   */
  public record Limits(
      int maxMessageBytes,
      long maxInFlightBytes,
      int maxPullMessages,
      int pullBytes,
      int maxPullBytes,
      int maxWaitingPulls,
      int maxQueuesPerTopic,
      Duration maxDelay) {

    private static final int KIB = 1024;
    private static final int MIB = KIB * KIB;

    /** Generous for one server with a heap of a gigabyte. */
    public static final Limits DEFAULT =
        new Limits(
            4 * MIB, 128L * MIB, 1024, 256 * KIB, 4 * MIB, 100_000, 4096, Duration.ofDays(365));

    public Limits {
      Positive.require("maxMessageBytes", maxMessageBytes);
      Positive.require("maxInFlightBytes", maxInFlightBytes);
      Positive.require("maxPullMessages", maxPullMessages);
      Positive.require("pullBytes", pullBytes);
      Positive.require("maxPullBytes", maxPullBytes);
      Positive.require("maxWaitingPulls", maxWaitingPulls);
      Positive.require("maxQueuesPerTopic", maxQueuesPerTopic);
    }
  }

  /**
   * How often and how long.
   *
   * @param memberTimeout a client that was silent for so long has left
   * @param memberScan how often silent clients are looked for
   * @param lockLease how long a queue lock lasts without renewal
   * @param maxSuspend longest waiting time of a pull
   * @param offsetFlush how long a committed offset may stay in memory before it is written
   * @param retention how often the store is asked to forget what is old
   */
  public record Timings(
      Duration memberTimeout,
      Duration memberScan,
      Duration lockLease,
      Duration maxSuspend,
      Duration offsetFlush,
      Duration retention) {

    /** RocketMQ's times where clients know them. */
    public static final Timings DEFAULT =
        new Timings(
            Duration.ofSeconds(120),
            Duration.ofSeconds(10),
            Duration.ofSeconds(60),
            Duration.ofSeconds(60),
            Duration.ofMillis(100),
            Duration.ofMinutes(1));
  }

  /**
   * A class of its own: a part that called the whole would have it made before the part is there.
   */
  private static final class Positive {
    static void require(String what, long value) {
      if (value < 1) {
        throw new IllegalArgumentException(what + " must be at least 1: " + value);
      }
    }
  }
}
