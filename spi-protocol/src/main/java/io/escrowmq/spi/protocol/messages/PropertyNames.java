package io.escrowmq.spi.protocol.messages;

import io.escrowmq.spi.protocol.letters.AttemptHistory;
import io.escrowmq.spi.protocol.letters.DeathReason;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The reserved names of message properties (source: Apache RocketMQ 5.x, {@code MessageConst};
 * names that begin with EMQ are specific to this server). Stateless.
 */
public final class PropertyNames {

  /** Messages with the same value are delivered in order. */
  public static final String ORDERING_KEY = "__SHARDINGKEY";

  /** The priority of a message: a whole number from 0, where a larger number is more urgent. */
  public static final String PRIORITY = "_SYS_MSG_PRIORITY_";

  /** The lite topic of a message. The server refuses messages with this property. */
  public static final String LITE_TOPIC = "__LITE_TOPIC";

  /** The light message queues of a message. The server refuses messages with this property. */
  public static final String LIGHT_QUEUES = "INNER_MULTI_DISPATCH";

  /**
   * Messages with the same value are stored only once; see {@link IdempotencyKey}. The property
   * itself is not stored.
   */
  public static final String IDEMPOTENCY_KEY = "EMQ_IDEMPOTENCY_KEY";

  /** Metadata of a device message for which other protocols have no field. */
  public static final String DEVICE = "EMQ_DEVICE";

  /**
   * The client id of the device that sent the message. The server removes the property from
   * messages that do not come from a device, so that it cannot be forged.
   */
  public static final String SENDER_CLIENT_ID = "mq-client-id";

  /**
   * The user of the device that sent the message. The server removes the property from messages
   * that do not come from a device, so that it cannot be forged.
   */
  public static final String SENDER_USER = "mq-user";

  /**
   * The sites from which links have copied the message, in order and separated by commas. The
   * server removes the property from messages that do not arrive through a link.
   */
  public static final String LINK_VIA = "EMQ_VIA";

  /** The milliseconds that a device message with an expiry has spent at earlier sites. */
  public static final String LINK_WAITED = "EMQ_WAITED";

  /**
   * The group whose dead letter an operator has resent or moved despite its handler. The group's
   * inbox then admits the message.
   */
  public static final String HANDLED_FOR = "EMQ_HANDLED_FOR";

  /** The outbox batch that has brought a message. */
  public static final String OUTBOX_STAMP = "DUP_INFO";

  private static final Pattern MILLISECONDS = Pattern.compile("[0-9]{1,15}");
  private static final Pattern PRIORITY_VALUE = Pattern.compile("\\+?[0-9]{1,10}");

  /**
   * The milliseconds for which a message was delayed. A stored message has this property beside the
   * relative delay that its sender requested, so that a forwarded copy is not delayed again.
   */
  public static final String DELAYED_MS = "TIMER_DELAYED_MS";

  private static final Set<String> RESERVED =
      Set.of(
          """
          KEYS TAGS WAIT DELAY RETRY_TOPIC ORIGIN_GROUP REAL_TOPIC REAL_QID TRAN_MSG PGROUP
          MIN_OFFSET MAX_OFFSET BUYER_ID ORIGIN_MESSAGE_ID TRANSFER_FLAG CORRECTION_FLAG MQ2_FLAG
          RECONSUME_TIME MSG_REGION TRACE_ON UNIQ_KEY EXTEND_UNIQ_INFO MAX_RECONSUME_TIMES
          CONSUME_START_TIME _SYS_MSG_PRIORITY_ INNER_NUM INNER_BASE DUP_INFO
          CHECK_IMMUNITY_TIME_IN_SECONDS TRAN_PREPARED_QUEUE_OFFSET __transactionId__
          TRANSACTION_CHECK_TIMES INSTANCE_ID CORRELATION_ID REPLY_TO_CLIENT TTL ARRIVE_TIME
          PUSH_REPLY_TIME CLUSTER MSG_TYPE POP_CK POP_CK_OFFSET 1ST_POP_TIME __SHARDINGKEY
          __LITE_TOPIC REDIRECT INNER_MULTI_DISPATCH INNER_MULTI_QUEUE_OFFSET TRACE_CONTEXT
          TIMER_DELAY_SEC TIMER_DELAY_MS TIMER_DELIVER_MS TIMER_ENQUEUE_MS TIMER_DEQUEUE_MS
          TIMER_ROLL_TIMES TIMER_OUT_MS TIMER_DEL_UNIQKEY TIMER_DELAY_LEVEL __BORNHOST
          BORN_TIMESTAMP DLQ_ORIGIN_TOPIC DLQ_ORIGIN_MESSAGE_ID __CRC32#\
          """
              .split("\\s+", -1));

  private PropertyNames() {}

  /** Returns the properties text without the properties that identify a sending device or site. */
  public static String withoutSender(String text) {
    String own =
        MessageProperties.remove(MessageProperties.remove(text, SENDER_CLIENT_ID), SENDER_USER);
    return MessageProperties.remove(MessageProperties.remove(own, LINK_VIA), LINK_WAITED);
  }

  /** Returns the value of {@link #LINK_WAITED} in a properties text, or 0. */
  public static long waitedMs(String text) {
    return MessageProperties.find(text, LINK_WAITED)
        .filter(MILLISECONDS.asMatchPredicate())
        .map(Long::parseLong)
        .orElse(0L);
  }

  /**
   * Returns the {@link #PRIORITY} in a properties text. As in RocketMQ, a negative or non-numeric
   * value means no priority.
   */
  public static OptionalInt priority(String text) {
    return MessageProperties.find(text, PRIORITY)
        .filter(PRIORITY_VALUE.asMatchPredicate())
        .map(Long::parseLong)
        .filter(value -> value <= Integer.MAX_VALUE)
        .map(value -> OptionalInt.of(value.intValue()))
        .orElse(OptionalInt.empty());
  }

  /**
   * Whether a stored property is not the application's: its name is reserved, records a delay, or
   * links a retry to its original.
   */
  public static boolean isSystem(String name) {
    return isReserved(name)
        || name.equals(DELAYED_MS)
        || name.equals(HANDLED_FOR)
        || name.equals("EMQ_ORIGINAL_PLACE")
        || name.equals("EMQ_NEWEST_BEFORE");
  }

  /** Whether the server or official clients reserve the name. */
  public static boolean isReserved(String name) {
    return RESERVED.contains(name)
        || name.equals(IDEMPOTENCY_KEY)
        || name.equals(DEVICE)
        || name.equals(AttemptHistory.PROPERTY)
        || name.equals(DeathReason.PROPERTY);
  }
}
