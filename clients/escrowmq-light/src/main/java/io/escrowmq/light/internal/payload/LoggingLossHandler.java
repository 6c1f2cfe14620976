package io.escrowmq.light.internal.payload;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs each kind of loss once for each class. Thread-safe. */
final class LoggingLossHandler implements LossHandler {
  private static final Logger log = LoggerFactory.getLogger(LossHandler.class);
  private static final int MAX_WARNINGS = 1_000;

  private final Set<List<String>> logged = ConcurrentHashMap.newKeySet();

  @Override
  public void onIncompleteWrite(String subject, String problem) {
    warnOnce(List.of("write", subject), problem);
  }

  @Override
  public void onAbsentPrimitives(String typeName, String problem) {
    warnOnce(List.of("read", typeName), problem);
  }

  private void warnOnce(List<String> subject, String problem) {
    if (logged.size() < MAX_WARNINGS && logged.add(subject)) {
      log.warn("{}", problem);
    }
  }
}
