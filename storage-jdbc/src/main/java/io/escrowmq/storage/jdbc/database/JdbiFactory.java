package io.escrowmq.storage.jdbc.database;

import org.jdbi.v3.core.ConnectionFactory;
import org.jdbi.v3.core.Handles;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.statement.SqlStatements;
import org.jdbi.v3.core.statement.StatementExceptions;
import org.jdbi.v3.core.statement.StatementExceptions.MessageRendering;

/**
 * Creates the server's Jdbi instances.
 *
 * <p>Jdbi wraps the driver's exceptions in the unchecked {@code JdbiException}. Code that handles
 * database failures must catch it as well as {@code SQLException}; {@link SqlFailure} classifies
 * both.
 */
public final class JdbiFactory {

  /**
   * The length to which statement arguments are truncated in JFR recordings, which leaves only an
   * ellipsis and a brace. With a lower value, statements fail during a recording.
   */
  private static final int MIN_RECORDED_ARGUMENTS_LENGTH = 2;

  private JdbiFactory() {}

  /** Returns an instance whose handles close their connections when they are closed. */
  public static Jdbi create(ConnectionFactory connections) {
    Jdbi jdbi = Jdbi.create(connections);
    // Keep statement arguments out of exception messages and flight recordings, where Jdbi copies
    // them by default. The arguments include message bodies and secrets.
    jdbi.getConfig(StatementExceptions.class).setMessageRendering(MessageRendering.NONE);
    jdbi.getConfig(SqlStatements.class).setJfrParamMaxLength(MIN_RECORDED_ARGUMENTS_LENGTH);
    // Leave the rollback to the database when a connection closes. By default, Jdbi sends a
    // rollback first, which blocks on an unresponsive database, and then throws.
    jdbi.getConfig(Handles.class).setForceEndTransactions(false);
    return jdbi;
  }
}
