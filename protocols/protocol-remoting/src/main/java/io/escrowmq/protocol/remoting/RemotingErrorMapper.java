package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.net.StageFailures;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.RemotingCommand;
import io.escrowmq.protocol.remoting.wire.RemotingFrame.Refusal;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maps failures to remoting response codes. Clients receive an error message, never a stack trace.
 */
final class RemotingErrorMapper {
  private static final Logger LOG = LoggerFactory.getLogger(RemotingErrorMapper.class);

  /**
   * The version ordinal of release 5.0.0, from which producers retry after SYSTEM_BUSY. Older
   * clients get SERVICE_NOT_AVAILABLE instead (source: {@code DefaultMQProducer.retryResponseCodes}
   * of 4.9.8 and 5.3.2).
   */
  private static final int RETRY_WHEN_BUSY_SINCE = 413;

  private static final int FIRST_LITE_REQUEST = 200_070;
  private static final int LAST_LITE_REQUEST = 200_079;

  private RemotingErrorMapper() {}

  static RemotingResponse of(RemotingCommand command, @Nullable Throwable failure) {
    Throwable cause = StageFailures.causeOf(failure);
    return switch (cause) {
      case BrokerException refused -> of(refused, command);
      case ProtocolException malformed ->
          RemotingResponse.error(ResponseCodes.SYSTEM_ERROR, malformed.getMessage());
      default -> {
        LOG.error("Request {} failed with an internal error", command.code(), cause);
        yield RemotingResponse.error(
            ResponseCodes.SYSTEM_ERROR,
            "the server failed to process request "
                + command.code()
                + " because of an internal error; the outcome is unknown. See the server log"
                + " for details; try again or report the error");
      }
    };
  }

  /**
   * Converts a failure that guarantees that the message was not stored into a response with the
   * field {@code stored=false}, so that the producer can fail over to another broker. The response
   * code SERVICE_NOT_AVAILABLE alone does not give that guarantee. Any other failure is propagated.
   */
  static CompletionStage<RemotingResponse> notStoredOrFail(Throwable failure) {
    return StageFailures.causeOf(failure) instanceof BrokerException refused
            && (refused.code() == ErrorCode.STORE_FULL || refused.code() == ErrorCode.NOT_SERVING)
        ? CompletableFuture.completedStage(
            new RemotingResponse(
                code(refused.code()), refused.describe(), Map.of("stored", "false")))
        : CompletableFuture.failedStage(failure);
  }

  /** Returns the response to a request whose frame was dropped without being read. */
  static RemotingResponse of(Refusal refusal) {
    return switch (refusal) {
      case Refusal.TooLong it ->
          RemotingResponse.error(
              ResponseCodes.MESSAGE_ILLEGAL,
              "the request has "
                  + it.frameBytes()
                  + " bytes, "
                  + it.headerBytes()
                  + " of them in the header (which includes the message properties); the"
                  + " limits are "
                  + it.limits().maxFrameBytes()
                  + " (escrowmq.remoting.max-frame-size) and "
                  + it.limits().maxHeaderBytes()
                  + ". Move large values into the message body, or send less per request");
      case Refusal.NoMemory it ->
          RemotingResponse.error(
              ResponseCodes.SYSTEM_BUSY,
              "[OVERLOAD]no memory for a request of %s bytes: too many".formatted(it.frameBytes())
                  + " other requests are still being received. Try again; if this persists,"
                  + " raise escrowmq.remoting.max-unfinished-size and the server's memory");
    };
  }

  private static RemotingResponse of(BrokerException refused, RemotingCommand command) {
    String remark = refused.describe();
    boolean busy =
        refused.code() == ErrorCode.OVERLOADED
            || (refused.code() == ErrorCode.THROTTLED && isOfficialSend(command.code()));
    if (!busy) {
      return RemotingResponse.error(code(refused.code()), remark);
    }
    return command.version() < RETRY_WHEN_BUSY_SINCE
        ? RemotingResponse.error(ResponseCodes.SERVICE_NOT_AVAILABLE, remark)
        : RemotingResponse.error(ResponseCodes.SYSTEM_BUSY, "[OVERLOAD]" + remark);
  }

  /**
   * Returns whether the code is a send request of the official producers. If such a send is
   * throttled, the server reports an overload, because these producers do not retry after
   * FLOW_CONTROL.
   */
  private static boolean isOfficialSend(int code) {
    return code == RequestCodes.SEND_MESSAGE
        || code == RequestCodes.SEND_MESSAGE_V2
        || code == RequestCodes.SEND_BATCH_MESSAGE;
  }

  static int code(ErrorCode code) {
    return switch (code) {
      case TOPIC_NOT_FOUND -> ResponseCodes.TOPIC_NOT_EXIST;
      case GROUP_NOT_FOUND -> ResponseCodes.SUBSCRIPTION_GROUP_NOT_EXIST;
      case MESSAGE_ILLEGAL -> ResponseCodes.MESSAGE_ILLEGAL;
      case INVALID_PARAMETER -> ResponseCodes.INVALID_PARAMETER;
      case NO_PERMISSION -> ResponseCodes.NO_PERMISSION;
      case ILLEGAL_OPERATION, TRANSACTION_DUPLICATE -> ResponseCodes.ILLEGAL_OPERATION;
      case TRANSACTION_NOT_FOUND -> ResponseCodes.TRANSACTION_NOT_FOUND;
      case TRANSACTION_DECIDED -> ResponseCodes.TRANSACTION_DECIDED;
      case SUBSCRIPTION_NOT_FOUND -> ResponseCodes.SUBSCRIPTION_NOT_EXIST;
      case SUBSCRIPTION_NOT_LATEST -> ResponseCodes.SUBSCRIPTION_NOT_LATEST;
      case FILTER_INVALID -> ResponseCodes.SUBSCRIPTION_PARSE_FAILED;
      case CONSUMER_NOT_ONLINE -> ResponseCodes.CONSUMER_NOT_ONLINE;
      case OVERLOADED -> ResponseCodes.SYSTEM_BUSY;
      case THROTTLED -> ResponseCodes.FLOW_CONTROL;
      case STALE_LAYOUT -> ResponseCodes.STALE_LAYOUT;
      case STORE_FULL, STORE_UNAVAILABLE, NOT_SERVING -> ResponseCodes.SERVICE_NOT_AVAILABLE;
      case MESSAGE_NOT_FOUND, ADDRESS_IN_USE, INTERNAL -> ResponseCodes.SYSTEM_ERROR;
    };
  }

  /** Returns the response to a request code that this server does not have. */
  static RemotingResponse unsupported(int code) {
    boolean lite = code >= FIRST_LITE_REQUEST && code <= LAST_LITE_REQUEST;
    return RemotingResponse.error(
        ResponseCodes.REQUEST_CODE_NOT_SUPPORTED,
        "request type "
            + code
            + " not supported by this server"
            + (lite ? ", which has no lite topics" : ""));
  }
}
