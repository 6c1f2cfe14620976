package io.escrowmq.broker.messages;

import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.MessageProperties;
import org.jspecify.annotations.Nullable;

/**
 * The properties that the send path needs, extracted from a message's properties text in one pass
 * and without a map. If a name is repeated, the last value wins. A field is null if the message
 * lacks the property.
 */
public final class PropertyScan {

  /**
   * The property with the checkpoint of a popped message. The checkpoint identifies one delivery,
   * and no longer applies when the message is sent again.
   */
  static final String POP_CHECKPOINT = "POP_CK";

  /**
   * Begins a relative delay that has passed, in a message with {@link PropertyNames#DELAYED_MS}.
   * Clients read the same number, but never write this form. A forwarded copy thus differs from one
   * for which a consumer has requested the same delay again.
   */
  static final String PAST_PREFIX = "0";

  private static final int HALF_MESSAGE = 1;
  private static final int HAS_ORDERING_KEY = 2;
  private static final int FORWARDED = 4;
  private static final int HAS_PRIORITY = 8;
  private static final int HAS_SUB_QUEUE = 16;
  private static final int HAS_PAST_DELAY = 32;
  private static final char NAME_END = '\u0001';
  private static final char VALUE_END = '\u0002';

  @Nullable public String uniqueKey;
  @Nullable public String delayLevel;
  @Nullable public String delaySeconds;
  @Nullable public String delayMs;
  @Nullable public String deliverAtMs;
  @Nullable public String producerGroup;
  @Nullable public String immunitySeconds;
  @Nullable public String cluster;
  @Nullable public String region;
  @Nullable String traceOn;
  @Nullable String popCheckpoint;

  /** A bit set of {@link #HALF_MESSAGE} and the constants that follow it. */
  private int flags;

  public PropertyScan(String text) {
    int at = 0;
    int length = text.length();
    while (at < length) {
      int end = text.indexOf(VALUE_END, at);
      if (end < 0) {
        end = length;
      }
      int nameEnd = text.indexOf(NAME_END, at);
      if (nameEnd < 0) {
        break;
      }
      if (nameEnd > at && nameEnd < end) {
        pick(text, at, nameEnd, end);
      }
      at = end + 1;
    }
    if (hasPriority() && PropertyNames.priority(text).isEmpty()) {
      flags &= ~HAS_PRIORITY;
    }
    if (hasPastDelay()) {
      delayLevel = unlessPast(delayLevel);
      delaySeconds = unlessPast(delaySeconds);
      delayMs = unlessPast(delayMs);
    }
  }

  private static @Nullable String unlessPast(@Nullable String delay) {
    return delay == null || delay.startsWith(PAST_PREFIX) ? null : delay;
  }

  /**
   * Scans the properties of a message that the given producer group has sent. A consumer may
   * forward a committed transactional message with all its properties. Such a message names another
   * producer group and has REAL_TOPIC, and is not treated as a half message.
   */
  public static PropertyScan sentBy(String producerGroup, String text) {
    PropertyScan scan = new PropertyScan(text);
    boolean foreign =
        scan.producerGroup != null
            && !producerGroup.isEmpty()
            && !producerGroup.equals(scan.producerGroup);
    if (foreign
        && scan.isTransactional()
        && MessageProperties.find(text, MessageProperties.REAL_TOPIC).isPresent()) {
      scan.flags = scan.flags & ~HALF_MESSAGE | FORWARDED;
    }
    return scan;
  }

  /**
   * Whether the message is forwarded and still carries the half-message property TRAN_MSG from its
   * original send. That property must be ignored.
   */
  boolean isForwarded() {
    return (flags & FORWARDED) != 0;
  }

  public boolean hasDelay() {
    return delayLevel != null || delaySeconds != null || delayMs != null || deliverAtMs != null;
  }

  /** Whether a stored message was sent with a delay. */
  public boolean wasDelayed() {
    return hasPastDelay() || hasDelay();
  }

  boolean hasPastDelay() {
    return (flags & HAS_PAST_DELAY) != 0;
  }

  public boolean isTransactional() {
    return (flags & HALF_MESSAGE) != 0;
  }

  public boolean hasOrderingKey() {
    return (flags & HAS_ORDERING_KEY) != 0;
  }

  /** Whether {@link PropertyNames#priority} returns a priority for the message. */
  public boolean hasPriority() {
    return (flags & HAS_PRIORITY) != 0;
  }

  /** Whether the message is addressed to a lite topic or to light message queues. */
  public boolean hasSubQueue() {
    return (flags & HAS_SUB_QUEUE) != 0;
  }

  private void pick(String text, int at, int nameEnd, int end) {
    // Nearly every message has a unique key and tags, so these two names are compared in place,
    // without creating a substring.
    if (hasName(text, at, nameEnd, MessageProperties.UNIQUE_KEY)) {
      uniqueKey = text.substring(nameEnd + 1, end);
      return;
    }
    if (hasName(text, at, nameEnd, MessageProperties.TAGS)) {
      return;
    }
    // All other known names begin with one of these characters, so most properties are skipped
    // after one comparison.
    switch (text.charAt(at)) {
      case 'C', 'D', 'I', 'M', 'P', 'T', '_' -> {
        String name = text.substring(at, nameEnd);
        String value = text.substring(nameEnd + 1, end);
        set(name, value);
      }
      default -> {
        // Not needed by the send path.
      }
    }
  }

  private static boolean hasName(String text, int at, int nameEnd, String name) {
    return nameEnd - at == name.length() && text.startsWith(name, at);
  }

  private void set(String name, String value) {
    switch (name) {
      case MessageProperties.DELAY_LEVEL -> delayLevel = value;
      case MessageProperties.DELAY_SECONDS -> delaySeconds = value;
      case MessageProperties.DELAY_MS -> delayMs = value;
      case MessageProperties.DELIVER_AT_MS -> deliverAtMs = value;
      case MessageProperties.TRANSACTION ->
          flags = Boolean.parseBoolean(value) ? flags | HALF_MESSAGE : flags & ~HALF_MESSAGE;
      case MessageProperties.PRODUCER_GROUP -> producerGroup = value;
      case MessageProperties.CHECK_IMMUNITY_SECONDS -> immunitySeconds = value;
      case MessageProperties.CLUSTER -> cluster = value;
      case MessageProperties.REGION -> region = value;
      case MessageProperties.TRACE_ON -> traceOn = value;
      case PropertyNames.DELAYED_MS -> flags |= HAS_PAST_DELAY;
      case POP_CHECKPOINT -> popCheckpoint = value;
      case PropertyNames.ORDERING_KEY -> flags |= HAS_ORDERING_KEY;
      case PropertyNames.PRIORITY -> flags |= HAS_PRIORITY;
      case PropertyNames.LITE_TOPIC, PropertyNames.LIGHT_QUEUES ->
          flags |= value.isBlank() ? 0 : HAS_SUB_QUEUE;
      default -> {
        // An application property.
      }
    }
  }
}
