package io.escrowmq.openmessaging.core;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.light.internal.ProtocolCodes;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.function.Supplier;

/**
 * Converts client exceptions and error responses into driver exceptions that give the cause and the
 * remedy.
 */
final class DriverErrors {

  private DriverErrors() {}

  /**
   * Runs a call of the light client, and rethrows its exceptions as {@code DriverException}.
   *
   * @param failureText the start of the error message on failure
   */
  static <T> T translated(String failureText, Supplier<T> action) {
    try {
      return action.get();
    } catch (ClientException | IllegalArgumentException | IllegalStateException e) {
      throw of(failureText, e);
    }
  }

  /**
   * Returns the driver exception for a failure.
   *
   * @param failureText the start of the error message, such as "the message to orders was not sent"
   */
  static DriverException of(String failureText, Throwable failure) {
    DriverException known = CauseChain.find(failure, DriverException.class).orElse(null);
    if (known != null) {
      return known;
    }
    ClientException reported = CauseChain.find(failure, ClientException.class).orElse(null);
    if (reported == null) { // rejected locally by the client
      return new DriverException(
          DriverErrorCode.BAD_REQUEST, failureText + ": " + failure.getMessage(), failure);
    }
    int code = Wire.code(reported);
    DriverErrorCode driverErrorCode =
        code == ProtocolCodes.NONE ? codeWithoutResponse(reported) : errorCodeOf(code);
    return new DriverException(
        driverErrorCode,
        failureText + ": " + reported.getMessage() + remedy(driverErrorCode, code),
        reported);
  }

  /** Returns the driver exception for an error response. */
  static DriverException of(String failureText, int code, String reason) {
    return new DriverException(
        errorCodeOf(code), failureText + ": " + reason + remedy(errorCodeOf(code), code));
  }

  private static DriverErrorCode codeWithoutResponse(ClientException failure) {
    if (failure.kind() == ClientException.Kind.BUSY) {
      return DriverErrorCode.BUSY;
    }
    boolean broken =
        failure.getCause() instanceof IOException
            && !(failure.getCause() instanceof SocketTimeoutException);
    return broken ? DriverErrorCode.UNAVAILABLE : DriverErrorCode.TIMED_OUT;
  }

  private static DriverErrorCode errorCodeOf(int code) {
    return switch (code) {
      case ProtocolCodes.BUSY, ProtocolCodes.FLOW_CONTROL -> DriverErrorCode.BUSY;
      case ProtocolCodes.MESSAGE_ILLEGAL -> DriverErrorCode.BAD_MESSAGE;
      case ProtocolCodes.NOT_SERVING -> DriverErrorCode.UNAVAILABLE;
      case ProtocolCodes.NO_PERMISSION -> DriverErrorCode.NOT_ALLOWED;
      case ProtocolCodes.NO_TOPIC -> DriverErrorCode.NO_QUEUE;
      case ProtocolCodes.INVALID_FILTER -> DriverErrorCode.BAD_SETTING;
      case ProtocolCodes.NO_GROUP -> DriverErrorCode.NO_GROUP;
      // The acknowledgement came too late: the message has been delivered again in the meantime.
      case ProtocolCodes.NO_MESSAGE -> DriverErrorCode.TIMED_OUT;
      default -> DriverErrorCode.SERVER_FAILED;
    };
  }

  private static String remedy(DriverErrorCode driverErrorCode, int code) {
    if (code == ProtocolCodes.NO_MESSAGE) {
      return ". The message is delivered again: acknowledge within ACK_TIMEOUT, or increase that"
          + " timeout";
    }
    return switch (driverErrorCode) {
      case UNAVAILABLE ->
          ". Check that the server is running, and that the address has its name server"
              + " port (default: 9876)";
      case TIMED_OUT ->
          ". Check that the address has the server's name server port, or increase"
              + " OPERATION_TIMEOUT";
      case NO_QUEUE ->
          ". Create it first, or let the server create topics on first send"
              + " (escrowmq.topics.auto-create)";
      case NOT_ALLOWED -> ". Check user and secret, and the user's permissions";
      case BUSY -> ". Retry later";
      default -> "";
    };
  }
}
