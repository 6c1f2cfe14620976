package io.escrowmq.light.internal;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Encodes and decodes message properties in the wire format, {@code name 0x01 value 0x02 ...}, and
 * defines the reserved names (source: {@code MessageConst} of Apache RocketMQ 5.x).
 */
public final class PropertyCodec {

  public static final String ID = "UNIQ_KEY";
  public static final String TAG = "TAGS";
  public static final String KEYS = "KEYS";
  public static final String ORDERING_KEY = "__SHARDINGKEY";
  public static final String PRIORITY = "_SYS_MSG_PRIORITY_";
  public static final String IDEMPOTENCY_KEY = "EMQ_IDEMPOTENCY_KEY";
  public static final String DELIVER_AT = "TIMER_DELIVER_MS";
  public static final String DELAY_MS = "TIMER_DELAY_MS";
  public static final String DELAYED_MS = "TIMER_DELAYED_MS";
  public static final String CORRELATION = "CORRELATION_ID";
  public static final String REPLY_TO = "REPLY_TO_CLIENT";
  public static final String REPLY_TIMEOUT = "TTL";
  public static final String CLUSTER = "CLUSTER";
  public static final String TYPE = "MSG_TYPE";
  public static final String RECEIPT = "POP_CK";
  public static final String RETRY_TOPIC = "RETRY_TOPIC";
  public static final String PRODUCER_GROUP = "PGROUP";

  /**
   * Names the group that an operator wants to process a message despite its dead-letter handler.
   */
  public static final String HANDLED_FOR = "EMQ_HANDLED_FOR";

  /** The properties with which a broker links a retry or dead letter to its original. */
  public static final Set<String> ORIGINAL_REFERENCE =
      Set.of("EMQ_ORIGINAL_PLACE", "EMQ_NEWEST_BEFORE", HANDLED_FOR);

  private static final char NAME_END = '\u0001';
  private static final char VALUE_END = '\u0002';

  private static final List<String> RESERVED_PREFIXES = List.of("EMQ_", "TIMER_", "__", "_SYS_");

  /** The names that the official client rejects as user properties. */
  private static final Set<String> PROTOCOL_NAMES =
      namesIn(
          """
          1ST_POP_TIME ARRIVE_TIME BORN_TIMESTAMP BUYER_ID CLUSTER CONSUME_START_TIME CORRECTION_FLAG
          CORRELATION_ID DELAY DLQ_ORIGIN_MESSAGE_ID DLQ_ORIGIN_TOPIC DUP_INFO EXTEND_UNIQ_INFO
          INNER_MULTI_QUEUE_OFFSET INSTANCE_ID KEYS MAX_OFFSET MAX_RECONSUME_TIMES MIN_OFFSET MQ2_FLAG
          MSG_REGION MSG_TYPE ORIGIN_GROUP ORIGIN_MESSAGE_ID PGROUP POP_CK POP_CK_OFFSET PUSH_REPLY_TIME
          REAL_QID REAL_TOPIC RECONSUME_TIME REPLY_TO_CLIENT RETRY_TOPIC TAGS TIMER_DELAY_LEVEL
          TIMER_DELAY_MS TIMER_DELAY_SEC TIMER_DELIVER_MS TIMER_DEL_UNIQKEY TIMER_DEQUEUE_MS
          TIMER_ENQUEUE_MS TIMER_OUT_MS TIMER_ROLL_TIMES TRACE_ON TRANSFER_FLAG TRAN_MSG
          TRAN_PREPARED_QUEUE_OFFSET TTL UNIQ_KEY WAIT _SYS_MSG_PRIORITY_ __BORNHOST __CRC32# __LITE_TOPIC
          """);

  /** The names that the official client accepts although servers read or write them. */
  private static final Set<String> SERVER_NAMES =
      namesIn(
          """
          INNER_NUM INNER_BASE CHECK_IMMUNITY_TIME_IN_SECONDS TRANSACTION_CHECK_TIMES REDIRECT
          INNER_MULTI_DISPATCH TRACE_CONTEXT
          """);

  private PropertyCodec() {}

  private static Set<String> namesIn(String text) {
    return Set.of(text.strip().split("\\s+", -1));
  }

  /** Whether servers use the name or reserve it for future use. */
  public static boolean isReserved(String name) {
    for (String prefix : RESERVED_PREFIXES) {
      if (name.startsWith(prefix)) {
        return true;
      }
    }
    return isProtocolName(name) || SERVER_NAMES.contains(name);
  }

  /** Whether a message with this property may be sent in a record batch. */
  public static boolean isAllowedInBatch(String name) {
    return name.equals(TAG) || name.equals(KEYS) || name.equals(ORDERING_KEY) || !isReserved(name);
  }

  /**
   * Whether the official client rejects the name as a user property. These names are a subset of
   * the {@linkplain #isReserved reserved} names.
   */
  public static boolean isProtocolName(String name) {
    return PROTOCOL_NAMES.contains(name);
  }

  /** Whether the text contains a separator, which would truncate a name or a value. */
  public static boolean hasSeparator(String text) {
    return text.indexOf(NAME_END) >= 0 || text.indexOf(VALUE_END) >= 0;
  }

  /** Returns the encoded properties with one property added or replaced. */
  public static String with(String text, String name, String value) {
    int at = indexOf(text, name);
    String others = at < 0 ? text : text.substring(0, at) + text.substring(endOf(text, at) + 1);
    return others + name + NAME_END + value + VALUE_END;
  }

  /** Returns a property's value. If the name occurs more than once, the last value wins. */
  public static Optional<String> find(String text, String name) {
    int at = indexOf(text, name);
    return at < 0
        ? Optional.empty()
        : Optional.of(text.substring(at + name.length() + 1, endOf(text, at)));
  }

  /** Parses the value of {@link #PRIORITY}. A negative or non-numeric value means no priority. */
  public static OptionalInt priority(String value) {
    return value.matches("\\+?[0-9]{1,10}") && Long.parseLong(value) <= Integer.MAX_VALUE
        ? OptionalInt.of(Integer.parseInt(value))
        : OptionalInt.empty();
  }

  private static int indexOf(String text, String name) {
    int found = -1;
    int at = name.isEmpty() ? -1 : text.indexOf(name);
    for (; at >= 0; at = text.indexOf(name, at + 1)) {
      int end = at + name.length();
      boolean begins = at == 0 || text.charAt(at - 1) == VALUE_END;
      found = begins && end < text.length() && text.charAt(end) == NAME_END ? at : found;
    }
    return found;
  }

  private static int endOf(String text, int from) {
    int end = text.indexOf(VALUE_END, from);
    return end < 0 ? text.length() : end;
  }

  /** Encodes properties in the wire format. */
  public static String text(Map<String, String> properties) {
    StringBuilder text = new StringBuilder();
    properties.forEach(
        (name, value) -> text.append(name).append(NAME_END).append(value).append(VALUE_END));
    return text.toString();
  }

  /** Decodes all properties, in order, into a new mutable map. */
  public static Map<String, String> all(String text) {
    Map<String, String> all = new LinkedHashMap<>();
    forEach(text, all::put);
    return all;
  }

  /** Passes the name and value of each property to the action, in order. */
  public static void forEach(String text, BiConsumer<String, String> action) {
    int start = 0;
    while (start < text.length()) {
      int end = endOf(text, start);
      int nameEnd = start;
      while (nameEnd < end && text.charAt(nameEnd) != NAME_END) {
        nameEnd++;
      }
      if (nameEnd > start && nameEnd < end) {
        action.accept(text.substring(start, nameEnd), text.substring(nameEnd + 1, end));
      }
      start = end + 1;
    }
  }

  /**
   * Returns the text after checking that it survives encoding as a property.
   *
   * @throws IllegalArgumentException if the text is empty, or contains a control character or an
   *     unpaired surrogate
   */
  public static String checked(String description, String text) {
    boolean valid = !text.isEmpty();
    for (int at = printableAsciiPrefix(text);
        valid && at < text.length();
        at = text.offsetByCodePoints(at, 1)) {
      int next = text.codePointAt(at);
      valid = !Character.isISOControl(next) && Character.getType(next) != Character.SURROGATE;
    }
    if (!valid) {
      throw new IllegalArgumentException(
          description
              + " is empty, or contains a control character or an unpaired surrogate; put"
              + " such text in the body");
    }
    return text;
  }

  private static int printableAsciiPrefix(String text) {
    int length = 0;
    while (length < text.length() && text.charAt(length) >= ' ' && text.charAt(length) <= '~') {
      length++;
    }
    return length;
  }
}
