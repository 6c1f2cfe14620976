package io.escrowmq.protocol.remoting.wire;

/** Response codes of the Apache RocketMQ remoting protocol that this server sends. */
public final class ResponseCodes {
  public static final int SUCCESS = 0;
  public static final int SYSTEM_ERROR = 1;
  public static final int SYSTEM_BUSY = 2;
  public static final int REQUEST_CODE_NOT_SUPPORTED = 3;
  public static final int MESSAGE_ILLEGAL = 13;
  public static final int SERVICE_NOT_AVAILABLE = 14;
  public static final int NO_PERMISSION = 16;
  public static final int TOPIC_NOT_EXIST = 17;
  public static final int PULL_NOT_FOUND = 19;
  public static final int PULL_RETRY_IMMEDIATELY = 20;
  public static final int PULL_OFFSET_MOVED = 21;
  public static final int QUERY_NOT_FOUND = 22;
  public static final int SUBSCRIPTION_PARSE_FAILED = 23;
  public static final int SUBSCRIPTION_NOT_EXIST = 24;
  public static final int SUBSCRIPTION_NOT_LATEST = 25;
  public static final int SUBSCRIPTION_GROUP_NOT_EXIST = 26;
  public static final int INVALID_PARAMETER = 29;
  public static final int CONSUMER_NOT_ONLINE = 206;
  public static final int CONSUME_MESSAGE_TIMEOUT = 207;
  public static final int NO_MESSAGE = 208;
  public static final int POLLING_FULL = 209;
  public static final int POLLING_TIMEOUT = 210;
  public static final int FLOW_CONTROL = 215;
  public static final int ILLEGAL_OPERATION = 604;
  public static final int USER_NOT_EXIST = 3001;
  public static final int POLICY_NOT_EXIST = 3002;

  /**
   * The first of EscrowMQ's own response codes; no RocketMQ release uses codes from 30000 to 30999.
   */
  public static final int TRANSACTION_NOT_FOUND = 30_101;

  public static final int TRANSACTION_DECIDED = 30_102;
  public static final int TRANSACTION_CONFLICT = 30_103;
  public static final int TRANSACTION_INCOMPLETE = 30_104;
  public static final int STALE_LAYOUT = 30_105;

  private ResponseCodes() {}
}
