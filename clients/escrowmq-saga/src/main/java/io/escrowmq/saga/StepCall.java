package io.escrowmq.saga;

import java.sql.Connection;
import org.jspecify.annotations.Nullable;

/** The context of a call to a step's function. Valid only during the call. */
public final class StepCall {
  private final JsonMembers command;
  private final @Nullable Connection connection;

  StepCall(JsonMembers command, @Nullable Connection connection) {
    this.command = command;
    this.connection = connection;
  }

  /**
   * Returns an id of 32 hexadecimal digits that is unique to this step of this saga, and is the
   * same in every attempt, undo and confirmation. Pass it to an external provider as the
   * idempotency key.
   */
  public String id() {
    return command.text("id");
  }

  /** Returns the saga's name. */
  public String saga() {
    return command.text("saga");
  }

  /** Returns the key with which the saga was started. */
  public String key() {
    return command.text("key");
  }

  /**
   * Returns the connection of the transaction that also writes the step's row. Do not commit, roll
   * back or close it.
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
