package io.escrowmq.broker.topics;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.PeriodicTaskRunner;
import io.escrowmq.broker.runtime.TokenBucket;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.readers.PermitRequest;
import io.escrowmq.spi.storage.TimeSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Throttles groups that have a limit on messages per second. A pull or pop is admitted while the
 * group has quota left, regardless of how many messages it then finds; any excess delays the
 * group's next requests. Also spaces the calls of listeners that have their own rate. Thread-safe.
 */
public final class GroupRateLimiter implements BrokerFeature {

  /** The group attribute for the maximum number of messages per second, across all members. */
  public static final String ATTRIBUTE = "consume.max.tps";

  private static final long MAX_RATE = 1_000_000_000;

  private static final double NANOS_PER_SECOND = 1e9;

  /** Instances that end before their reserved calls waste at most this time, and one interval. */
  private static final long MAX_DELAY_NANOS = 10_000_000_000L;

  private record Listener(String group, String topic) {}

  /** A bucket of one token, so that calls never come in a burst. */
  private record CallBucket(TokenBucket tokens, long intervalNanos) {
    double refill(long nowNanos) {
      return tokens.refill(NANOS_PER_SECOND / (double) intervalNanos, 1, nowNanos);
    }
  }

  private final Map<Listener, CallBucket> calls = new HashMap<>();
  private final TimeSource time;
  private final Map<String, TokenBucket> buckets = new ConcurrentHashMap<>();

  public GroupRateLimiter(TimeSource time) {
    this.time = time;
  }

  /** Rejects a group whose rate limit is invalid. */
  public static void check(GroupConfig group) {
    String text = group.attributes().get(ATTRIBUTE);
    if (text != null && limit(text) == 0) {
      throw BrokerExceptions.invalidParameter(
          "group " + group.name() + " cannot have " + ATTRIBUTE + "=" + text,
          "Use an integer from 1 to " + MAX_RATE + ", or omit the attribute for no limit.");
    }
  }

  /** Rejects a request temporarily if the group has exceeded its rate limit. */
  public void admit(GroupConfig group) {
    String text = group.attributes().get(ATTRIBUTE);
    if (text == null) {
      // The group has no limit, so its bucket is removed. The bucket would otherwise accumulate a
      // debt that stalls the group when a limit is set again.
      buckets.remove(group.name());
      return;
    }
    long perSecond = Math.max(1, limit(text));
    TokenBucket bucket =
        buckets.computeIfAbsent(group.name(), _ -> new TokenBucket(1, time.nanos()));
    if (!hasTokens(bucket, perSecond)) {
      throw new BrokerException(
          ErrorCode.THROTTLED,
          "group "
              + group.name()
              + " has reached its limit of "
              + perSecond
              + " messages per second",
          "Retry shortly, or raise the group's attribute " + ATTRIBUTE + ".");
    }
  }

  /** Applies the rate limit of the named group, if it has one. */
  public void admit(String group, GroupTable groups) {
    GroupConfig config = groups.stored(group);
    if (config != null) {
      admit(config);
    } else {
      buckets.remove(group);
    }
  }

  public void recordConsumed(String group, int messages) {
    TokenBucket bucket = buckets.get(group);
    if (bucket != null) {
      synchronized (bucket) {
        bucket.take(messages);
      }
    }
  }

  /**
   * Reserves the next free times for calls of the group's listener of a topic. The group's limit
   * applies if it is lower than the listener's rate.
   */
  public PermitRequest.Schedule reserve(
      String group, @Nullable GroupConfig config, String topic, PermitRequest.Calls wanted) {
    String text = config == null ? null : config.attributes().get(ATTRIBUTE);
    long perSecond = text == null ? 0 : limit(text);
    long intervalNanos =
        Math.max(
            wanted.intervalNanos(),
            perSecond == 0 ? 0 : Math.ceilDiv((long) NANOS_PER_SECOND, perSecond));
    synchronized (calls) {
      long nowNanos = time.nanos();
      CallBucket bucket =
          calls.compute(
              new Listener(group, topic),
              (_, it) ->
                  new CallBucket(
                      it == null ? new TokenBucket(1, nowNanos) : it.tokens(), intervalNanos));
      long delayNanos = Math.round((1 - bucket.refill(nowNanos)) * (double) intervalNanos);
      if (delayNanos > MAX_DELAY_NANOS) {
        return new PermitRequest.Schedule(0, delayNanos - MAX_DELAY_NANOS, intervalNanos);
      }
      bucket.tokens().take(wanted.count());
      return new PermitRequest.Schedule(wanted.count(), delayNanos, intervalNanos);
    }
  }

  @Override
  public void schedule(PeriodicTaskRunner tasks) {
    tasks.everyScan(
        "removing idle rate limits",
        () -> {
          synchronized (calls) {
            calls.values().removeIf(it -> it.refill(time.nanos()) >= 1);
          }
        });
  }

  @Override
  public void onGroupDeleted(String group, boolean withOffsets) {
    buckets.remove(group);
  }

  private static long limit(String text) {
    try {
      long limit = Long.parseLong(text.strip());
      return limit >= 1 && limit <= MAX_RATE ? limit : 0;
    } catch (NumberFormatException _) {
      return 0;
    }
  }

  private boolean hasTokens(TokenBucket bucket, long perSecond) {
    synchronized (bucket) {
      return bucket.refill(perSecond, time.nanos()) >= 1;
    }
  }
}
