package io.escrowmq.light.internal;

import java.util.Set;

/** Numbers and names of the protocol, see {@code docs/formats/remoting.md}. */
public final class Codes {

  public static final int SEND = 10;
  public static final int HEARTBEAT = 34;
  public static final int UNREGISTER = 35;
  public static final int END_TRANSACTION = 37;
  public static final int CHECK_TRANSACTION = 39;
  public static final int ROUTE = 105;
  public static final int SEND_REPLY = 324;
  public static final int PUSH_REPLY = 326;
  public static final int OPEN_TRANSACTION = 30_001;
  public static final int ADD_TO_TRANSACTION = 30_002;
  public static final int DECIDE_TRANSACTION = 30_003;
  public static final int POP = 200_050;
  public static final int CHANGE_LEASE = 200_053;
  public static final int NOTIFICATION = 200_054;
  public static final int ACKNOWLEDGE = 200_151;

  public static final int SUCCESS = 0;
  public static final int SYSTEM_ERROR = 1;
  public static final int BUSY = 2;
  public static final int NOT_SUPPORTED = 3;
  public static final int NOT_SERVING = 14;
  public static final int NO_TOPIC = 17;
  public static final int NOT_FOUND = 19;
  public static final int NOT_ONLINE = 206;
  public static final int NO_MESSAGE = 208;
  public static final int POLLING_FULL = 209;
  public static final int POLLING_TIMEOUT = 210;
  public static final int FLOW_CONTROL = 215;
  public static final int KEY_USED = 604;
  public static final int TRANSACTION_DECIDED = 30_102;
  public static final int TRANSACTION_CONFLICT = 30_103;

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
