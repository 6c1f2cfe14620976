package io.escrowmq.teller;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;

/** Halts the JVM just before or just after the n-th occurrence of a database call. Thread-safe. */
final class CrashInjector {

  /** The point at which the JVM halts. */
  enum Step {
    PAID("after insert into paid"),
    WRITING("before insert into escrow_outbox ("),
    WRITTEN("after insert into escrow_outbox ("),
    HELD("before insert into escrow_tx"),
    JOURNALED("after insert into escrow_tx"),
    COMMITTING("before commit"),
    COMMITTED("after commit"),
    PAYMENT_COMMITTED("after commit on main"),
    BOOKED("after insert into booked"),
    NEVER("never");

    private final String event;

    Step(String event) {
      this.event = event;
    }
  }

  private final Step step;
  private final AtomicInteger left;

  private CrashInjector(Step step, int times) {
    this.step = step;
    this.left = new AtomicInteger(times);
  }

  /** From the system properties {@code step} and {@code times}. */
  static CrashInjector ofThisProcess() {
    return new CrashInjector(Step.valueOf(System.getProperty("step")), Integer.getInteger("times"));
  }

  DataSource over(DataSource source) {
    return watched(DataSource.class, source, "");
  }

  /**
   * Wraps a JDBC object in a proxy that also wraps the objects that it returns.
   *
   * @param sql the SQL text, if the object is a statement
   */
  private <T> T watched(Class<T> type, Object target, String sql) {
    return type.cast(
        Proxy.newProxyInstance(
            CrashInjector.class.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              String what =
                  method.getName().equals("commit")
                      ? "commit on " + Thread.currentThread().getName()
                      : method.getName().startsWith("execute") ? sql : "";
              happens("before " + what);
              Object result;
              try {
                result = method.invoke(target, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
              happens("after " + what);
              if (result instanceof PreparedStatement) {
                return watched(PreparedStatement.class, result, String.valueOf(arguments[0]));
              }
              return result instanceof Connection ? watched(Connection.class, result, "") : result;
            }));
  }

  private void happens(String event) {
    if (event.toLowerCase(Locale.ROOT).startsWith(step.event) && left.decrementAndGet() == 0) {
      Runtime.getRuntime().halt(9);
    }
  }
}
