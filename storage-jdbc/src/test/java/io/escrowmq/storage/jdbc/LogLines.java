package io.escrowmq.storage.jdbc;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;
import org.slf4j.LoggerFactory;

/** Captures the log output of the engine and the drivers, with stack traces, until it is closed. */
public final class LogLines implements AutoCloseable {

  private final List<String> lines = new CopyOnWriteArrayList<>();
  private final Logger root = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
  private final java.util.logging.Logger drivers = java.util.logging.Logger.getLogger("");

  private final AppenderBase<ILoggingEvent> ours =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          String trace = ThrowableProxyUtil.asString(event.getThrowableProxy());
          lines.add(event.getLevel() + " " + event.getFormattedMessage() + "\n" + trace);
        }
      };

  private final Handler theirs =
      new Handler() {
        @Override
        public void publish(LogRecord event) {
          lines.add(new SimpleFormatter().format(event));
        }

        @Override
        public void flush() {
          // Nothing is buffered.
        }

        @Override
        public void close() {
          // There are no resources to release.
        }
      };

  public LogLines() {
    ours.setContext(root.getLoggerContext());
    ours.start();
    root.addAppender(ours);
    drivers.addHandler(theirs);
  }

  public List<String> lines() {
    return lines;
  }

  @Override
  public void close() {
    root.detachAppender(ours);
    drivers.removeHandler(theirs);
  }
}
