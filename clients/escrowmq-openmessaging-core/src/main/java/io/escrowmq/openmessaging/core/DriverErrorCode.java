package io.escrowmq.openmessaging.core;

/** The kinds of error, each with the status code that both API versions use for it. */
public enum DriverErrorCode {
  /** The call is illegal in the object's current state, or the server rejected it. */
  BAD_REQUEST(1400),
  /** The message is invalid. */
  BAD_MESSAGE(1400),
  /** The message has no body. */
  NO_BODY(1402),
  /** The user is unknown or lacks a permission. */
  NOT_ALLOWED(1403),
  /** There is no such queue. */
  NO_QUEUE(1404),
  /** The consumer group does not exist on the server. */
  NO_GROUP(1400),
  /** There is no such namespace. */
  NO_NAMESPACE(1405),
  /** The queue already exists. */
  QUEUE_EXISTS(1406),
  /** The namespace already exists. */
  NAMESPACE_EXISTS(1407),
  /** The request timed out. */
  TIMED_OUT(1410),
  /** The body exceeds the server's size limit. */
  BODY_TOO_LARGE(1413),
  /** An attribute or a parameter has an invalid value. */
  BAD_SETTING(1418),
  /** The server failed. */
  SERVER_FAILED(1500),
  /** A transaction was not decided as requested, or its outcome is unknown. */
  TRANSACTION(1500),
  /** The server is overloaded. */
  BUSY(1502),
  /** No server can be reached. */
  UNAVAILABLE(1503);

  private final int statusCode;

  DriverErrorCode(int statusCode) {
    this.statusCode = statusCode;
  }

  /** Returns the matching code of {@code OMSResponseStatus}. */
  public int statusCode() {
    return statusCode;
  }
}
