package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.Problem;
import io.escrowmq.openmessaging.core.Signer;
import io.openmessaging.api.Admin;
import io.openmessaging.api.OMSBuiltinKeys;
import io.openmessaging.api.ProducerBase;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * The life of a producer or a consumer, which may be started again. Thread-safe.
 *
 * @param <R> what there is while it runs
 */
abstract class Service<R> implements Admin {

  private final DriverSettings settings;
  private final Signer signer;
  private volatile @Nullable R running;
  private volatile boolean closed;

  Service(DriverSettings settings) {
    this.settings = settings;
    this.signer = new Signer(settings);
  }

  /** Connects. */
  abstract R open();

  /** Ends what is under way, and closes the connections. */
  abstract void close(R ending);

  final DriverSettings settings() {
    return settings;
  }

  final Signer signer() {
    return signer;
  }

  /** What there is; null if this is not started. */
  final @Nullable R now() {
    return running;
  }

  /** The same for calls that need the server. */
  final R running() {
    R now = running;
    if (now == null) {
      String what = this instanceof ProducerBase ? "producer" : "consumer";
      throw new DriverException(
          Problem.BAD_REQUEST, "the " + what + " is not running: call start() first");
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

  /** Connects; does nothing if this was started before. */
  @Override
  public final synchronized void start() {
    if (running == null) {
      running = Errors.translated(this::open);
      closed = false;
    }
  }

  /** Waits for what is under way; does nothing if this is not started. */
  @Override
  public final synchronized void shutdown() {
    R ending = running;
    if (ending != null) {
      running = null;
      closed = true;
      Errors.run(() -> close(ending));
    }
  }

  /** Counts from the next request on, also over connections that are open. */
  @Override
  public final void updateCredential(Properties credentials) {
    String user = credentials.getProperty(OMSBuiltinKeys.ACCESS_KEY);
    String secret = credentials.getProperty(OMSBuiltinKeys.SECRET_KEY);
    if (user == null || secret == null) {
      throw Errors.of(
          new DriverException(
              Problem.BAD_SETTING, "credentials take both accessKey and secretKey"));
    }
    Errors.run(() -> signer.use(user, secret));
  }
}
