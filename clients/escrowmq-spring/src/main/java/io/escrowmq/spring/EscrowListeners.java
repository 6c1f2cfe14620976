package io.escrowmq.spring;

import java.util.List;
import org.springframework.context.SmartLifecycle;

/**
 * Delivers messages to the {@link EscrowListener} methods of all beans while the application runs.
 * As a lifecycle bean, it starts last and stops first.
 */
public interface EscrowListeners extends SmartLifecycle {

  /** Returns the current state of all listeners. */
  List<ListenerState> states();

  /**
   * Stops a listener from receiving further messages in this process. Messages in progress are
   * finished, however long they take, and other instances of the application continue. Returns
   * immediately, so a listener can call this method.
   *
   * @throws IllegalArgumentException if no listener has the group
   */
  void pause(String group);

  /**
   * Resumes a paused listener, or starts one that does not start automatically.
   *
   * @throws IllegalArgumentException if no listener has the group
   */
  void resume(String group);

  /**
   * Returns the reasons why listeners receive nothing or fail, one line each; empty if all are
   * healthy.
   */
  List<String> problems();
}
