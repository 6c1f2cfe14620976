package io.escrowmq.device.topics.clients;

import io.escrowmq.device.topics.rows.SessionKey;
import io.escrowmq.spi.protocol.devices.DeviceQuota;
import io.escrowmq.spi.protocol.devices.DeviceTrouble;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks recent problems of devices. Beyond {@link #MAX_ENTRIES} entries, the oldest are evicted.
 * Thread-safe.
 */
public final class DeviceProblemTracker {

  private static final Logger LOG = LoggerFactory.getLogger(DeviceProblemTracker.class);
  private static final int MAX_ENTRIES = 1_000;

  /**
   * The number of consecutive takeovers of a session that suggests that several devices use the
   * same client id. A client that reconnects after a network failure also takes over its own
   * session, but less often.
   */
  private static final int SUSPICIOUS_TAKEOVERS = 3;

  private static final long TAKEOVER_WINDOW_MS = Duration.ofMinutes(1).toMillis();
  private static final long SHARED_ID_REPORT_MS = Duration.ofMinutes(10).toMillis();
  private static final long MISSED_REPORT_MS = Duration.ofDays(1).toMillis();
  private static final long SPLIT_TOPIC_REPORT_MS = Duration.ofMinutes(1).toMillis();

  private static final long LIMIT_REPORT_MS = Duration.ofHours(1).toMillis();

  private final TimeSource time;
  private final SequencedMap<ProblemKey, DeviceTrouble> problems = new LinkedHashMap<>();
  private long missedMessages;

  private record ProblemKey(DeviceTrouble.Kind kind, SessionKey subject) {}

  public DeviceProblemTracker(TimeSource time) {
    this.time = time;
  }

  public synchronized void recordTakeover(SessionKey session) {
    if (add(DeviceTrouble.Kind.CLIENT_ID_SHARED, session, 1, TAKEOVER_WINDOW_MS)
        == SUSPICIOUS_TAKEOVERS) {
      LOG.warn(
          "Connections with the client id {} keep taking over each other's session; give"
              + " each device its own client id",
          session);
    }
  }

  public synchronized void recordMissed(SessionKey session, long messages) {
    missedMessages += messages;
    long _ = add(DeviceTrouble.Kind.MESSAGES_MISSED, session, messages, MISSED_REPORT_MS);
  }

  public synchronized void recordSplitTopic(String topic) {
    if (add(DeviceTrouble.Kind.TOPIC_ELSEWHERE, new SessionKey("", topic), 1, SPLIT_TOPIC_REPORT_MS)
        == 1) {
      LOG.warn(
          "Devices receive only some messages of topic {}, because the topic also exists on"
              + " other brokers. Delete it on those brokers",
          topic);
    }
  }

  /**
   * Records a problem if {@code amount}, such as a user's number of sessions or filters, has
   * reached {@code DeviceQuota.WARNING_PERCENT} of the limit.
   */
  public void recordUse(DeviceQuota.Limit limit, String user, long amount) {
    long percent = Math.min(100, amount * 100 / limit.value());
    if (percent >= DeviceQuota.WARNING_PERCENT) {
      synchronized (this) {
        SessionKey subject = new SessionKey(user, limit.setting());
        problems.remove(new ProblemKey(DeviceTrouble.Kind.LIMIT_NEAR, subject));
        long _ = add(DeviceTrouble.Kind.LIMIT_NEAR, subject, percent, 0);
      }
    }
  }

  private long add(DeviceTrouble.Kind kind, SessionKey subject, long delta, long windowMs) {
    long nowMs = time.nowMs();
    ProblemKey problemKey = new ProblemKey(kind, subject);
    DeviceTrouble before = problems.remove(problemKey);
    long count = delta + (before == null || nowMs - before.atMs() > windowMs ? 0 : before.count());
    problems.put(
        problemKey, new DeviceTrouble(kind, subject.user(), subject.clientId(), count, nowMs));
    if (problems.size() > MAX_ENTRIES) {
      problems.pollFirstEntry();
    }
    return count;
  }

  /** Returns the problems that are still relevant, newest first. */
  public synchronized List<DeviceTrouble> current() {
    long nowMs = time.nowMs();
    return problems.reversed().values().stream()
        .filter(it -> isCurrent(it, nowMs - it.atMs()))
        .toList();
  }

  /** Returns the number of current problems of a kind. */
  public long count(DeviceTrouble.Kind kind) {
    return current().stream().filter(it -> it.kind() == kind).count();
  }

  private static boolean isCurrent(DeviceTrouble trouble, long ageMs) {
    return switch (trouble.kind()) {
      case CLIENT_ID_SHARED ->
          trouble.count() >= SUSPICIOUS_TAKEOVERS && ageMs < SHARED_ID_REPORT_MS;
      case MESSAGES_MISSED -> ageMs < MISSED_REPORT_MS;
      case LIMIT_NEAR -> ageMs < LIMIT_REPORT_MS;
      case TOPIC_ELSEWHERE -> ageMs < SPLIT_TOPIC_REPORT_MS;
    };
  }

  public synchronized long missedMessages() {
    return missedMessages;
  }
}
