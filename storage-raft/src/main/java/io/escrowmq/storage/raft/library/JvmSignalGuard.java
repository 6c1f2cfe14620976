package io.escrowmq.storage.raft.library;

import com.alipay.sofa.jraft.core.NodeImpl;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps JRaft from taking over SIGUSR2 for its diagnostic dumps. The JVM uses that signal to
 * suspend threads for profilers, so with JRaft's handler, Flight Recorder would get no samples and
 * each attempt would write a dump.
 */
public final class JvmSignalGuard {

  private static final Logger log = LoggerFactory.getLogger(JvmSignalGuard.class);
  private static final boolean KEPT = restoreHandler();

  private JvmSignalGuard() {}

  /**
   * Lets JRaft install its handler and then restores the JVM's. Must be called before any node is
   * created. Returns false if this JVM does not have the signal.
   */
  public static boolean preserveHandler() {
    return KEPT;
  }

  private static boolean restoreHandler() {
    try {
      // Use reflection, because the compiler warns about these classes. JRaft uses them in any
      // case.
      Class<?> signals = Class.forName("sun.misc.Signal");
      Class<?> handlers = Class.forName("sun.misc.SignalHandler");
      Method handle = signals.getMethod("handle", signals, handlers);
      Object signal = signals.getConstructor(String.class).newInstance("USR2");
      Object jvm = handle.invoke(null, signal, handlers.getField("SIG_IGN").get(null));
      MethodHandles.lookup().ensureInitialized(NodeImpl.class);
      Object _ = handle.invoke(null, signal, jvm);
      return true;
    } catch (ReflectiveOperationException e) {
      log.debug("this JVM has no such signal", e);
      return false;
    }
  }
}
