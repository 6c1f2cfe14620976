package io.escrowmq.light.internal;

import java.util.Set;

/** Numbers and names of the protocol, see {@code docs/formats/remoting.md}. */
public final class Codes {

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
  public static final int CHECK_SELECTION = 46;
  public static final int ROUTE = 105;
  public static final int OFFSETS_RESET = 220;
  public static final int SEND_REPLY = 324;
  public static final int PUSH_REPLY = 326;
  public static final int OPEN_TRANSACTION = 30_001;
  public static final int ADD_TO_TRANSACTION = 30_002;
  public static final int DECIDE_TRANSACTION = 30_003;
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
  public static final int WRONG_SELECTION = 23;
  public static final int NO_GROUP = 26;
  public static final int NOT_ONLINE = 206;
  public static final int NO_MESSAGE = 208;
  public static final int POLLING_FULL = 209;
  public static final int POLLING_TIMEOUT = 210;
  public static final int FLOW_CONTROL = 215;
  public static final int KEY_USED = 604;
  public static final int TRANSACTION_DECIDED = 30_102;
  public static final int TRANSACTION_CONFLICT = 30_103;

  /** The decisions of {@link #END_TRANSACTION}. */
  public static final int COMMIT = 8;

  public static final int ROLLBACK = 12;

  /** In place of a code: no server has refused. */
  public static final int NONE = -1;

  /** Besides success, what a pull is answered when nothing is wrong. */
  public static final Set<Integer> NOTHING_PULLED = Set.of(NOT_FOUND, NONE_MATCHED, OFFSET_MOVED);

  /** The same of a pop and a notification. */
  public static final Set<Integer> NOTHING_POPPED =
      Set.of(NOT_FOUND, NO_MESSAGE, POLLING_FULL, POLLING_TIMEOUT);

  /** Its route names the brokers that create a topic when a message comes. */
  public static final String TEMPLATE_TOPIC = "TBW102";

  /** Questions about transactions come with it, and its route names every broker. */
  public static final String TRANSACTION_TOPIC = "EMQ_SYS_TX_JOINT";

  /** Behind the name of a cluster. */
  public static final String REPLY_TOPIC = "_REPLY_TOPIC";

  /** Apache RocketMQ has the message then, but not on its disk or its replica. */
  private static final Set<Integer> STORED_UNSAFELY = Set.of(10, 11, 12);

  private Codes() {}

  /** True if the same request may succeed a little later. */
  public static boolean isRetriable(int code) {
    return code == BUSY || code == NOT_SERVING || code == FLOW_CONTROL;
  }

  /** True if something under the same key has happened before, and stands. */
  public static boolean isConflict(int code) {
    return code == KEY_USED || code == TRANSACTION_DECIDED || code == TRANSACTION_CONFLICT;
  }

  /** True if a request that got this refusal may have been carried out all the same. */
  public static boolean leavesOpen(Frame refusal) {
    return refusal.code() == SYSTEM_ERROR
        || STORED_UNSAFELY.contains(refusal.code())
        || (refusal.code() == NOT_SERVING && !refusal.field("stored").equals("false"));
  }
}
