package io.escrowmq.storage.ignite;

import java.util.ResourceBundle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the log of Ignite's client to SLF4J at the level DEBUG. The client logs a stack trace for
 * each attempt to reach a stopped node, and the engine reports outages itself.
 */
record ClientLogger(Logger target) implements System.Logger {

  ClientLogger(String name) {
    this(LoggerFactory.getLogger(name));
  }

  @Override
  public String getName() {
    return target.getName();
  }

  @Override
  public boolean isLoggable(System.Logger.Level level) {
    return level != System.Logger.Level.TRACE && target.isDebugEnabled();
  }

  @Override
  public void log(
      System.Logger.Level level, ResourceBundle bundle, String message, Throwable thrown) {
    target.debug(message, thrown);
  }

  /** The client passes messages that it has already formatted. */
  @Override
  public void log(
      System.Logger.Level level, ResourceBundle bundle, String message, Object... unused) {
    target.debug(message);
  }
}
