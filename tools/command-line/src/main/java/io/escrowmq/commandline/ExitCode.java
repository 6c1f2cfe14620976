package io.escrowmq.commandline;

public final class ExitCode {

  public static final int OK = 0;
  public static final int FAILED = 1;
  public static final int USAGE = 2;
  public static final int NOT_FOUND = 3;
  public static final int CONFLICT = 4;
  public static final int NO_PERMISSION = 5;
  public static final int NO_CONNECTION = 6;

  /** There is an answer, and it lacks what the server no longer has, or a broker that is silent. */
  public static final int INCOMPLETE = 7;

  private ExitCode() {}

  static int ofHttpStatus(int status) {
    return switch (status) {
      case 400, 422 -> USAGE;
      case 401, 403 -> NO_PERMISSION;
      case 404 -> NOT_FOUND;
      case 409, 412 -> CONFLICT;
      default -> FAILED;
    };
  }
}
