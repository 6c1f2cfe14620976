package io.escrowmq.saga;

import java.sql.Connection;
import org.jspecify.annotations.Nullable;

/** What a step's method is called for. Valid during the call. */
public final class StepCall {
  private final Members command;
  private final @Nullable Connection connection;

  StepCall(Members command, @Nullable Connection connection) {
    this.command = command;
    this.connection = connection;
  }

  /**
   * 32 hexadecimal digits: the same in every attempt, undo and confirmation of this step of this
   * saga, and of no other. An outside provider takes it as its idempotency key.
   */
  public String id() {
    return command.text("id");
  }

  /** The name of the saga. */
  public String saga() {
    return command.text("saga");
  }

  /** With which the saga was started. */
  public String key() {
    return command.text("key");
  }

  /**
   * In the transaction that also has the step's row. Neither commit, roll back nor close it.
   *
   * @throws IllegalStateException if the step is served without a database
   */
  public Connection connection() {
    if (connection == null) {
      throw new IllegalStateException(
          "step " + command.text("step") + " is served without a database");
    }
    return connection;
  }
}
