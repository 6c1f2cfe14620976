package io.escrowmq.light.internal;

import java.util.Set;

/**
 * The request codes, response codes and system topics of the protocol; see {@code
 * docs/internals/formats/remoting.md}.
 */
public final class ProtocolCodes {

  public static final int SEND = 10;
  public static final int PULL = 11;
  public static final int COMMITTED_OFFSET = 14;
  public static final int COMMIT_OFFSET = 15;
  public static final int OFFSET_AT_TIME = 29;
  public static final int MAX_OFFSET = 30;
  public static final int MIN_OFFSET = 31;
  public static final int HEARTBEAT = 34;
  public static final int UNREGISTER = 35;
  public static final int SEND_BACK = 36;
  public static final int END_TRANSACTION = 37;
  public static final int MEMBERS = 38;
  public static final int CHECK_TRANSACTION = 39;
  public static final int MEMBERS_CHANGED = 40;
  public static final int LOCK = 41;
  public static final int UNLOCK = 42;
  public static final int CHECK_FILTER = 46;
  public static final int ROUTE = 105;
  public static final int OFFSETS_RESET = 220;
  public static final int SEND_REPLY = 324;
  public static final int PUSH_REPLY = 326;
  public static final int OPEN_TRANSACTION = 30_001;
  public static final int ADD_TO_TRANSACTION = 30_002;
  public static final int DECIDE_TRANSACTION = 30_003;
  public static final int LINK_SHARDS = 30_016;
  public static final int VIEW_SAGA = 30_020;
  public static final int CANCEL_SAGA = 30_021;
  public static final int SEND_RECORD_BATCHES = 30_030;
  public static final int OUTBOX_CLAIM = 30_040;
  public static final int OUTBOX_APPEND = 30_041;
  public static final int OUTBOX_REPORT = 30_042;
  public static final int OUTBOX_WAKE = 30_043;
  public static final int OUTBOX_AWAIT_WAKE = 30_044;
  public static final int OUTBOX_RECONCILE = 30_120;
  public static final int OUTBOX_PROBE = 30_140;
  public static final int LIST_UNDECIDED_TRANSACTIONS = 30_050;
  public static final int GET_DELIVERY_HORIZON = 30_060;
  public static final int EXCHANGE_CHECKPOINT = 30_130;
  public static final int REPORT_PROGRESS = 30_150;

  /** EscrowMQ only: asks for the calls or probes that the instances of a listener share. */
  public static final int REQUEST_PERMITS = 30_151;

  /** EscrowMQ only: the ids of a broker's cluster and shard, and its incarnation. */
  public static final int GET_STORE_IDENTITY = 30_100;

  public static final int POP = 200_050;
  public static final int ACKNOWLEDGE_ONE = 200_051;
  public static final int CHANGE_LEASE = 200_053;
  public static final int NOTIFICATION = 200_054;
  public static final int ACKNOWLEDGE = 200_151;

  public static final int SUCCESS = 0;
  public static final int SYSTEM_ERROR = 1;
  public static final int BUSY = 2;
  public static final int NOT_SUPPORTED = 3;
  public static final int MESSAGE_ILLEGAL = 13;
  public static final int NOT_SERVING = 14;
  public static final int NO_PERMISSION = 16;
  public static final int NO_TOPIC = 17;
  public static final int NOT_FOUND = 19;
  public static final int NONE_MATCHED = 20;
  public static final int OFFSET_MOVED = 21;
  public static final int NOTHING_STORED = 22;
  public static final int INVALID_FILTER = 23;
  public static final int SUBSCRIPTION_NOT_LATEST = 25;
  public static final int NO_GROUP = 26;
  public static final int INVALID_PARAMETER = 29;
  public static final int NOT_ONLINE = 206;
  public static final int NO_MESSAGE = 208;
  public static final int POLLING_FULL = 209;
  public static final int POLLING_TIMEOUT = 210;
  public static final int FLOW_CONTROL = 215;
  public static final int KEY_USED = 604;
  public static final int TRANSACTION_DECIDED = 30_102;
  public static final int TRANSACTION_CONFLICT = 30_103;
  public static final int STALE_LAYOUT = 30_105;

  /** The decisions of {@link #END_TRANSACTION}. */
  public static final int COMMIT = 8;

  public static final int ROLLBACK = 12;

  /** A placeholder code: no server has returned an error. */
  public static final int NONE = -1;

  /** The response codes of a pull, besides success, that are not errors. */
  public static final Set<Integer> NOTHING_PULLED = Set.of(NOT_FOUND, NONE_MATCHED, OFFSET_MOVED);

  /** The response codes of a pop or a notification, besides success, that are not errors. */
  public static final Set<Integer> NOTHING_POPPED =
      Set.of(NOT_FOUND, NO_MESSAGE, POLLING_FULL, POLLING_TIMEOUT);

  /** The topic whose route lists the brokers that create topics automatically. */
  public static final String TEMPLATE_TOPIC = "TBW102";

  /**
   * The topic carried by the check-backs of multi-message transactions. Its route lists every
   * broker.
   */
  public static final String TRANSACTION_TOPIC = "EMQ_SYS_TX_JOINT";

  /** The suffix that is appended to the cluster name to form the reply topic. */
  public static final String REPLY_TOPIC = "_REPLY_TOPIC";

  /**
   * With these codes, Apache RocketMQ has stored the message but has not flushed or replicated it.
   */
  private static final Set<Integer> STORED_UNSAFELY = Set.of(10, 11, 12);

  private ProtocolCodes() {}

  /** Whether the same request may succeed after a short backoff. */
  public static boolean isRetriable(int code) {
    return code == BUSY || code == NOT_SERVING || code == FLOW_CONTROL;
  }

  /** Whether the messages of a record batch that got this error may succeed if resent singly. */
  public static boolean refusesBatch(int code) {
    return code == NOT_SUPPORTED
        || code == MESSAGE_ILLEGAL
        || code == INVALID_PARAMETER
        || code == KEY_USED;
  }

  /** Whether the request conflicts with an earlier operation under the same key. */
  public static boolean isConflict(int code) {
    return code == KEY_USED || code == TRANSACTION_DECIDED || code == TRANSACTION_CONFLICT;
  }

  /** Whether a request may have taken effect despite this error response. */
  public static boolean isOutcomeUnknown(InboundFrame response) {
    return response.code() == SYSTEM_ERROR
        || STORED_UNSAFELY.contains(response.code())
        || (response.code() == NOT_SERVING && !response.field("stored").equals("false"));
  }
}
