package io.escrowmq.spi.storage.engine;

import io.escrowmq.spi.storage.AppendListener;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Registration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A registry of append listeners. Thread-safe. */
public final class AppendListeners {

  private static final Logger LOG = LoggerFactory.getLogger(AppendListeners.class);

  private final List<RegisteredListener> registered = new CopyOnWriteArrayList<>();

  private static final class RegisteredListener {

    private final AppendListener listener;
    private volatile boolean active = true;

    private RegisteredListener(AppendListener listener) {
      this.listener = listener;
    }

    private void notifyAppended(QueueId queue, long maxOffset) {
      try {
        if (active) {
          listener.appended(queue, maxOffset);
        }
      } catch (RuntimeException e) {
        LOG.error("an append listener failed for {}", queue, e);
      }
    }
  }

  /** Registers a listener until the registration is closed. */
  public Registration add(AppendListener listener) {
    RegisteredListener registeredListener = new RegisteredListener(listener);
    registered.add(registeredListener);
    return () -> {
      registeredListener.active = false;
      registered.remove(registeredListener);
    };
  }

  /**
   * Notifies all listeners of the queues' new max offsets. A failing listener does not affect the
   * others.
   */
  public void announce(Map<QueueId, Long> grown) {
    registered.forEach(registeredListener -> grown.forEach(registeredListener::notifyAppended));
  }
}
