package io.escrowmq.spring;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.TransactionException;

/**
 * Inspects the database once, on first use, and delegates to the commit path that it supports.
 * Thread-safe.
 */
final class LazyCommitPath implements CommitPath {

  private static final Logger log = LoggerFactory.getLogger(LazyCommitPath.class);

  private final PathSelector pathSelector;
  private @Nullable CommitPath path;

  /** Selects the commit path. */
  @FunctionalInterface
  interface PathSelector {
    CommitPath make() throws SQLException;
  }

  LazyCommitPath(PathSelector pathSelector) {
    this.pathSelector = pathSelector;
  }

  @Override
  public PendingMessages hold(List<MessageDraft> messages) {
    return required().hold(messages);
  }

  @Override
  public boolean assignsIds() {
    return required().assignsIds();
  }

  @Override
  public String holdForId(MessageDraft message) {
    return required().holdForId(message);
  }

  private CommitPath required() {
    try {
      return chosen();
    } catch (SQLException e) {
      throw new SendFailedException("the database cannot be inspected: " + e.getMessage(), e);
    }
  }

  /**
   * Logs a failure instead of throwing, so that the application starts even if its database is
   * unavailable or lacks tables that only some features need.
   */
  @Override
  public void resume() {
    try {
      chosen().resume();
    } catch (SQLException | IllegalStateException e) {
      log.warn("Transactional messages cannot be sent yet: {}", e.getMessage());
    }
  }

  @Override
  public void connect() {
    try {
      chosen().connect();
    } catch (SQLException | IllegalStateException | SendFailedException | TransactionException e) {
      log.debug("Could not connect in advance; the first message will try again", e);
    }
  }

  private synchronized CommitPath chosen() throws SQLException {
    if (path == null) {
      path = pathSelector.make();
    }
    return path;
  }
}
