package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.Status;
import io.escrowmq.protocol.net.StageFailures;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maps failures to the protocol's status codes. A client receives a message, never a stack trace.
 */
final class GrpcStatuses {

  private static final Logger LOG = LoggerFactory.getLogger(GrpcStatuses.class);

  static final Status OK = Status.newBuilder().setCode(Code.OK).setMessage("OK").build();

  private GrpcStatuses() {}

  static Status status(Code code, String message) {
    return Status.newBuilder().setCode(code).setMessage(message).build();
  }

  /** Returns the status for a failed call. */
  static Status of(String call, Throwable failure) {
    return switch (StageFailures.causeOf(failure)) {
      case CallException refused -> status(refused.code(), "" + refused.getMessage());
      case BrokerException refused -> status(code(refused.code()), refused.describe());
      default -> {
        LOG.error("Call {} failed inside the server", call, failure);
        yield status(
            Code.INTERNAL_SERVER_ERROR,
            "the server failed to process the call %s because of an internal error;".formatted(call)
                + " the outcome is unknown. See the server's log for details; try again or"
                + " report it");
      }
    };
  }

  static Code code(ErrorCode code) {
    return switch (code) {
      case TOPIC_NOT_FOUND -> Code.TOPIC_NOT_FOUND;
      case GROUP_NOT_FOUND -> Code.CONSUMER_GROUP_NOT_FOUND;
      case MESSAGE_NOT_FOUND -> Code.MESSAGE_NOT_FOUND;
      case NO_PERMISSION -> Code.FORBIDDEN;
      case FILTER_INVALID -> Code.ILLEGAL_FILTER_EXPRESSION;
      case TRANSACTION_NOT_FOUND, TRANSACTION_DECIDED, TRANSACTION_DUPLICATE ->
          Code.INVALID_TRANSACTION_ID;
      case MESSAGE_ILLEGAL,
          INVALID_PARAMETER,
          ILLEGAL_OPERATION,
          SUBSCRIPTION_NOT_FOUND,
          SUBSCRIPTION_NOT_LATEST ->
          Code.BAD_REQUEST;
      case CONSUMER_NOT_ONLINE -> Code.PRECONDITION_FAILED;
      case OVERLOADED, THROTTLED -> Code.TOO_MANY_REQUESTS;
      case STORE_FULL, STORE_UNAVAILABLE, NOT_SERVING, STALE_LAYOUT, ADDRESS_IN_USE, INTERNAL ->
          Code.INTERNAL_SERVER_ERROR;
    };
  }
}
