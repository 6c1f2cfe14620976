package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.DriverCredentials;
import io.escrowmq.openmessaging.core.DriverErrorCode;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.openmessaging.api.Admin;
import io.openmessaging.api.OMSBuiltinKeys;
import io.openmessaging.api.ProducerBase;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * The life cycle of a producer or consumer, which can be restarted. Thread-safe.
 *
 * @param <R> the resources that exist while the client runs
 */
abstract class PubSubClientBase<R> implements Admin {

  private final DriverSettings settings;
  private final DriverCredentials driverCredentials;
  private volatile @Nullable R running;
  private volatile boolean closed;

  PubSubClientBase(DriverSettings settings) {
    this.settings = settings;
    this.driverCredentials = new DriverCredentials(settings);
  }

  /** Connects and returns the resources of the running client. */
  abstract R open();

  /** Finishes operations in progress and closes the connections. */
  abstract void close(R ending);

  final DriverSettings settings() {
    return settings;
  }

  final DriverCredentials driverCredentials() {
    return driverCredentials;
  }

  /** Returns the resources, or null if the client is not running. */
  final @Nullable R runningOrNull() {
    return running;
  }

  /** Returns the resources, and fails if the client is not running. */
  final R running() {
    R now = running;
    if (now == null) {
      String role = this instanceof ProducerBase ? "producer" : "consumer";
      throw new DriverException(
          DriverErrorCode.BAD_REQUEST, "the " + role + " is not running: call start() first");
    }
    return now;
  }

  @Override
  public final boolean isStarted() {
    return running != null;
  }

  @Override
  public final boolean isClosed() {
    return closed;
  }

  /** Connects. Does nothing if the client is already started. */
  @Override
  public final synchronized void start() {
    if (running == null) {
      running = PubSubExceptions.translated(this::open);
      closed = false;
    }
  }

  /**
   * Waits for operations in progress, then disconnects. Does nothing if the client is not started.
   */
  @Override
  public final synchronized void shutdown() {
    R ending = running;
    if (ending != null) {
      running = null;
      closed = true;
      PubSubExceptions.run(() -> close(ending));
    }
  }

  /**
   * Replaces the user and the secret. They apply from the next request on, also on open
   * connections.
   */
  @Override
  public final void updateCredential(Properties credentials) {
    String user = credentials.getProperty(OMSBuiltinKeys.ACCESS_KEY);
    String secret = credentials.getProperty(OMSBuiltinKeys.SECRET_KEY);
    if (user == null || secret == null) {
      throw PubSubExceptions.of(
          new DriverException(
              DriverErrorCode.BAD_SETTING, "credentials require both accessKey and secretKey"));
    }
    PubSubExceptions.run(() -> driverCredentials.update(user, secret));
  }
}
