package io.escrowmq.light.internal;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The properties of a message as the protocol writes them, {@code name 0x01 value 0x02 ...}, and
 * the names that are not the application's (source: {@code MessageConst} of Apache RocketMQ 5.x).
 */
public final class Properties {

  public static final String ID = "UNIQ_KEY";
  public static final String TAG = "TAGS";
  public static final String KEYS = "KEYS";
  public static final String ORDERING_KEY = "__SHARDINGKEY";
  public static final String IDEMPOTENCY_KEY = "EMQ_IDEMPOTENCY_KEY";
  public static final String DELIVER_AT = "TIMER_DELIVER_MS";
  public static final String CORRELATION = "CORRELATION_ID";
  public static final String REPLY_TO = "REPLY_TO_CLIENT";
  public static final String PATIENCE = "TTL";
  public static final String CLUSTER = "CLUSTER";
  public static final String TYPE = "MSG_TYPE";
  public static final String RECEIPT = "POP_CK";

  private static final char NAME_END = '\u0001';
  private static final char VALUE_END = '\u0002';

  private static final List<String> RESERVED_PREFIXES = List.of("EMQ_", "TIMER_", "__", "_SYS_");

  private static final Set<String> RESERVED =
      Set.of(
          """
          KEYS TAGS WAIT DELAY RETRY_TOPIC ORIGIN_GROUP REAL_TOPIC REAL_QID TRAN_MSG PGROUP
          MIN_OFFSET MAX_OFFSET BUYER_ID ORIGIN_MESSAGE_ID TRANSFER_FLAG CORRECTION_FLAG MQ2_FLAG
          RECONSUME_TIME MSG_REGION TRACE_ON UNIQ_KEY EXTEND_UNIQ_INFO MAX_RECONSUME_TIMES
          CONSUME_START_TIME INNER_NUM INNER_BASE DUP_INFO CHECK_IMMUNITY_TIME_IN_SECONDS
          TRAN_PREPARED_QUEUE_OFFSET TRANSACTION_CHECK_TIMES INSTANCE_ID CORRELATION_ID
          REPLY_TO_CLIENT TTL ARRIVE_TIME PUSH_REPLY_TIME CLUSTER MSG_TYPE POP_CK POP_CK_OFFSET
          1ST_POP_TIME REDIRECT INNER_MULTI_DISPATCH INNER_MULTI_QUEUE_OFFSET TRACE_CONTEXT
          BORN_TIMESTAMP DLQ_ORIGIN_TOPIC DLQ_ORIGIN_MESSAGE_ID\
          """
              .split("[ \n]", -1));

  private Properties() {}

  public static boolean isReserved(String name) {
    return RESERVED.contains(name) || RESERVED_PREFIXES.stream().anyMatch(name::startsWith);
  }

  /** The text with one more property; an earlier one of that name is left out. */
  public static String with(String text, String name, String value) {
    int at = indexOf(text, name);
    String others = at < 0 ? text : text.substring(0, at) + text.substring(endOf(text, at) + 1);
    return others + name + NAME_END + value + VALUE_END;
  }

  /** Of a name that is there twice, the last value counts. */
  public static Optional<String> find(String text, String name) {
    int at = indexOf(text, name);
    return at < 0
        ? Optional.empty()
        : Optional.of(text.substring(at + name.length() + 1, endOf(text, at)));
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

  /** Those of the application, in their order. */
  public static Map<String, String> own(String text) {
    Map<String, String> own = new LinkedHashMap<>();
    for (String property : text.split(String.valueOf(VALUE_END), -1)) {
      int end = property.indexOf(NAME_END);
      if (end > 0 && !isReserved(property.substring(0, end))) {
        own.put(property.substring(0, end), property.substring(end + 1));
      }
    }
    return Collections.unmodifiableMap(own);
  }

  /**
   * The text, if it can travel in a property and come out the same.
   *
   * @throws IllegalArgumentException if it is empty, or has a control character or half of a
   *     surrogate pair
   */
  public static String checked(String what, String text) {
    boolean fit = !text.isEmpty();
    for (int at = 0; fit && at < text.length(); at = text.offsetByCodePoints(at, 1)) {
      int next = text.codePointAt(at);
      fit = !Character.isISOControl(next) && Character.getType(next) != Character.SURROGATE;
    }
    if (!fit) {
      throw new IllegalArgumentException(
          what
              + " is empty, or has a control character or half a character; put such text into the body");
    }
    return text;
  }
}
