package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.DriverConnection;
import io.escrowmq.openmessaging.core.DriverErrorCode;
import io.escrowmq.openmessaging.core.DriverException;
import io.openmessaging.Client;
import io.openmessaging.ServiceLifeState;
import io.openmessaging.ServiceLifecycle;
import io.openmessaging.extension.Extension;
import io.openmessaging.extension.QueueMetaData;
import io.openmessaging.producer.Producer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The life cycle of a producer or consumer, which can be restarted. Thread-safe.
 *
 * @param <R> the resources that exist while the client runs
 */
abstract class StandardClientBase<R> implements ServiceLifecycle, Client {

  private volatile @Nullable R running;
  private volatile ServiceLifeState state = ServiceLifeState.INITIALIZED;

  /** Connects and returns the resources of the running client. */
  abstract R open();

  /** Finishes operations in progress and closes the connections. */
  abstract void close(R ending);

  /** Returns the open connection. */
  abstract DriverConnection connection();

  /** Returns the mapping of queue names to topics. */
  abstract QueueNames names();

  /** Returns the resources, or null if the client is not running. */
  final @Nullable R runningOrNull() {
    return running;
  }

  /** Returns the resources, and fails if the client is not running. */
  final R running() {
    R now = running;
    if (now == null) {
      String role = this instanceof Producer ? "producer" : "consumer";
      throw new DriverException(
          DriverErrorCode.BAD_REQUEST, "the " + role + " is not running: call start() first");
    }
    return now;
  }

  /** Connects. Does nothing if the client is already started. */
  @Override
  public final synchronized void start() {
    if (state == ServiceLifeState.STARTED) {
      return;
    }
    ServiceLifeState before = state;
    state = ServiceLifeState.STARTING;
    try {
      running = StandardExceptions.translated(this::open);
      state = ServiceLifeState.STARTED;
    } finally {
      if (state == ServiceLifeState.STARTING) {
        state = before;
      }
    }
  }

  /**
   * Waits for operations in progress, then disconnects. Does nothing if the client is not started.
   */
  @Override
  public final synchronized void stop() {
    R ending = running;
    if (ending != null) {
      state = ServiceLifeState.STOPPING;
      running = null;
      try {
        StandardExceptions.run(() -> close(ending));
      } finally {
        state = ServiceLifeState.STOPPED;
      }
    }
  }

  @Override
  public final ServiceLifeState currentState() {
    return state;
  }

  @Override
  public final QueueMetaData getQueueMetaData(String queue) {
    return StandardExceptions.translated(() -> {
      String topic = names().topic(queue);
      return EscrowQueueMetaData.of(queue, topic, connection());
    });
  }

  @Override
  public final Optional<Extension> getExtension() {
    return Optional.of(this);
  }
}
