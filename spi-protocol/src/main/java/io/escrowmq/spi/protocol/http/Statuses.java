package io.escrowmq.spi.protocol.http;

import io.escrowmq.spi.protocol.ErrorCode;

/** Maps the broker's error codes to HTTP status codes. Stateless. */
public final class Statuses {

  private Statuses() {}

  /** Returns the HTTP status for an error code. Several error codes share a status. */
  public static int of(ErrorCode code) {
    return switch (code) {
      case TOPIC_NOT_FOUND,
          GROUP_NOT_FOUND,
          MESSAGE_NOT_FOUND,
          SUBSCRIPTION_NOT_FOUND,
          TRANSACTION_NOT_FOUND ->
          404;
      case MESSAGE_ILLEGAL, INVALID_PARAMETER, FILTER_INVALID -> 400;
      case NO_PERMISSION -> 403;
      case ILLEGAL_OPERATION,
          SUBSCRIPTION_NOT_LATEST,
          CONSUMER_NOT_ONLINE,
          TRANSACTION_DUPLICATE,
          TRANSACTION_DECIDED ->
          409;
      case OVERLOADED, THROTTLED -> 429;
      case STORE_FULL -> 507;
      case STORE_UNAVAILABLE, NOT_SERVING, STALE_LAYOUT -> 503;
      case ADDRESS_IN_USE, INTERNAL -> 500;
    };
  }
}
