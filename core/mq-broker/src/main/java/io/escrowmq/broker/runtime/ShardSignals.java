package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Registration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Passes {@link PeerShards#signal} between the shards of one server. Thread-safe. */
public final class ShardSignals {

  private record SignalListener(int shard, String subject, Runnable action) {}

  private final List<SignalListener> listeners = new CopyOnWriteArrayList<>();

  /** Runs the subject's listeners, except those of the signalling shard. */
  public void signal(int fromShard, String subject) {
    for (SignalListener listener : listeners) {
      if (listener.shard() != fromShard && listener.subject().equals(subject)) {
        listener.action().run();
      }
    }
  }

  public Registration register(int shard, String subject, Runnable action) {
    SignalListener listener = new SignalListener(shard, subject, action);
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }
}
