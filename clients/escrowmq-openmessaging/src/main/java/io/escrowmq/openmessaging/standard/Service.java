package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.Connection;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.Problem;
import io.openmessaging.Client;
import io.openmessaging.ServiceLifeState;
import io.openmessaging.ServiceLifecycle;
import io.openmessaging.extension.Extension;
import io.openmessaging.extension.QueueMetaData;
import io.openmessaging.producer.Producer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The life of a producer or a consumer, which may be started again. Thread-safe.
 *
 * @param <R> what there is while it runs
 */
abstract class Service<R> implements ServiceLifecycle, Client {

  private volatile @Nullable R running;
  private volatile ServiceLifeState state = ServiceLifeState.INITIALIZED;

  /** Connects. */
  abstract R open();

  /** Ends what is under way, and closes the connections. */
  abstract void close(R ending);

  /** The open connection. */
  abstract Connection connection();

  /** How queues are written here. */
  abstract QueueNames names();

  /** What there is; null if this is not started. */
  final @Nullable R now() {
    return running;
  }

  /** The same for calls that need the server. */
  final R running() {
    R now = running;
    if (now == null) {
      String what = this instanceof Producer ? "producer" : "consumer";
      throw new DriverException(
          Problem.BAD_REQUEST, "the " + what + " is not running: call start() first");
    }
    return now;
  }

  /** Connects; does nothing if this was started before. */
  @Override
  public final synchronized void start() {
    if (state == ServiceLifeState.STARTED) {
      return;
    }
    ServiceLifeState before = state;
    state = ServiceLifeState.STARTING;
    try {
      running = Errors.translated(this::open);
      state = ServiceLifeState.STARTED;
    } finally {
      if (state == ServiceLifeState.STARTING) {
        state = before;
      }
    }
  }

  /** Waits for what is under way; does nothing if this is not started. */
  @Override
  public final synchronized void stop() {
    R ending = running;
    if (ending != null) {
      state = ServiceLifeState.STOPPING;
      running = null;
      try {
        Errors.run(() -> close(ending));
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
    return Errors.translated(() -> {
      String topic = names().topic(queue);
      return QueueParts.of(queue, topic, connection());
    });
  }

  @Override
  public final Optional<Extension> getExtension() {
    return Optional.of(this);
  }
}
