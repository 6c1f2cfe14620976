package io.escrowmq.openmessaging.core;

/** What went wrong, with the status code that both lines of the API give it. */
public enum Problem {
  /** The call does not fit what the object is doing, or the server refused it. */
  BAD_REQUEST(1400),
  /** The message cannot be sent as it is. */
  BAD_MESSAGE(1400),
  /** The message has no body. */
  NO_BODY(1402),
  /** The user is unknown, or lacks a right. */
  NOT_ALLOWED(1403),
  /** There is no such queue. */
  NO_QUEUE(1404),
  /** The server does not know the consumer's id. */
  NO_GROUP(1400),
  /** There is no such namespace. */
  NO_NAMESPACE(1405),
  /** There is a queue of this name. */
  QUEUE_EXISTS(1406),
  /** There is a namespace of this name. */
  NAMESPACE_EXISTS(1407),
  /** No answer in time. */
  TIMED_OUT(1410),
  /** The body is longer than the server takes. */
  BODY_TOO_LARGE(1413),
  /** An attribute or a parameter has a wrong value. */
  BAD_SETTING(1418),
  /** The server failed. */
  SERVER_FAILED(1500),
  /** A transaction is not decided as it was wanted, or nobody knows. */
  TRANSACTION(1500),
  /** The server has too much to do at the moment. */
  BUSY(1502),
  /** No server can be reached. */
  UNAVAILABLE(1503);

  private final int statusCode;

  Problem(int statusCode) {
    this.statusCode = statusCode;
  }

  /** Number of the same meaning in {@code OMSResponseStatus}. */
  public int statusCode() {
    return statusCode;
  }
}
