package io.escrowmq.openmessaging.core;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.Codes;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.function.Supplier;

/**
 * Converts client exceptions and error responses into driver exceptions that give the cause and the remedy.
 */
final class Faults {

  private Faults() {}

  /**
   * Runs an action on the client and translates its exceptions.
   * @param what the start of the error message on failure
   */
  static <T> T translated(String what, Supplier<T> action) {
    try {
      return action.get();
    } catch (ClientException | IllegalArgumentException | IllegalStateException e) {
      throw of(what, e);
    }
  }

  /**
   * Returns the driver exception for a failure.
   * @param what the start of the error message, such as "the message to orders was not sent"
   */
  static DriverException of(String what, Throwable failure) {
    ClientException reported = null;
    for (Throwable each = failure; each != null; each = each.getCause()) {
      if (each instanceof DriverException known) {
        return known;
      }
      reported = reported == null && each instanceof ClientException first ? first : reported;
    }
    if (reported == null) { // rejected locally by the client
      return new DriverException(Problem.BAD_REQUEST, what + ": " + failure.getMessage(), failure);
    }
    int code = Wire.code(reported);
    Problem problem = code == Codes.NONE ? unanswered(reported) : problem(code);
    return new DriverException(
        problem, what + ": " + reported.getMessage() + remedy(problem, code), reported);
  }

  /**
   * Returns the driver exception for an error response.
   */
  static DriverException of(String what, int code, String why) {
    return new DriverException(problem(code), what + ": " + why + remedy(problem(code), code));
  }

  private static Problem unanswered(ClientException failure) {
    if (failure.kind() == ClientException.Kind.BUSY) {
      return Problem.BUSY;
    }
    boolean broken =
        failure.getCause() instanceof IOException
            && !(failure.getCause() instanceof SocketTimeoutException);
    return broken ? Problem.UNAVAILABLE : Problem.TIMED_OUT;
  }

  private static Problem problem(int code) {
    return switch (code) {
      case Codes.BUSY, Codes.FLOW_CONTROL -> Problem.BUSY;
      case Codes.MESSAGE_ILLEGAL -> Problem.BAD_MESSAGE;
      case Codes.NOT_SERVING -> Problem.UNAVAILABLE;
      case Codes.NO_PERMISSION -> Problem.NOT_ALLOWED;
      case Codes.NO_TOPIC -> Problem.NO_QUEUE;
      case Codes.WRONG_SELECTION -> Problem.BAD_SETTING;
      case Codes.NO_GROUP -> Problem.NO_GROUP;
      // The receipt is stale: it does not belong to the message's latest delivery.
      case Codes.NO_MESSAGE -> Problem.TIMED_OUT;
      default -> Problem.SERVER_FAILED;
    };
  }

  private static String remedy(Problem problem, int code) {
    if (code == Codes.NO_MESSAGE) {
      return ". The message is delivered again: acknowledge within ACK_TIMEOUT, or increase that" + " timeout";
    }
    return switch (problem) {
      case UNAVAILABLE ->
          ". Check that the server is running, and that the address has its name server" + " port (default: 9876)";
      case TIMED_OUT ->
          ". Check that the address has the server's name server port, or increase" + " OPERATION_TIMEOUT";
      case NO_QUEUE ->
          ". Create it first, or let the server create topics on first send" + " (escrowmq.topics.auto-create)";
      case NOT_ALLOWED -> ". Check user and secret, and the user's permissions";
      case BUSY -> ". Retry later";
      default -> "";
    };
  }
}
