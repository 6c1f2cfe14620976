package io.escrowmq.commandline.common;

public final class ExitCode {

  public static final int OK = 0;
  public static final int FAILED = 1;
  public static final int USAGE = 2;
  public static final int NOT_FOUND = 3;
  public static final int CONFLICT = 4;
  public static final int NO_PERMISSION = 5;
  public static final int NO_CONNECTION = 6;

  /**
   * The result is incomplete, because the server has deleted some data or a broker did not respond.
   */
  public static final int INCOMPLETE = 7;

  private ExitCode() {}

  public static int ofHttpStatus(int status) {
    return switch (status) {
      case 400, 422 -> USAGE;
      case 401, 403 -> NO_PERMISSION;
      case 404 -> NOT_FOUND;
      case 409, 412 -> CONFLICT;
      default -> FAILED;
    };
  }
}
