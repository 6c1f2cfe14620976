package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.StorageException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Fails reads unless this member is certain to be the leader, so that no read returns stale data.
 * Thread-safe.
 *
 * <p>The components of a store are wrapped in dynamic proxies, so that the check also covers read
 * methods that are added later.
 */
final class LeaderReadGuard {

  private final ReplicatingOutput output;
  private final long epoch;
  private volatile boolean closed;

  /** Creates the guard for the given leader epoch, or for {@link ReplicatingOutput#ANY} epoch. */
  LeaderReadGuard(ReplicatingOutput output, long epoch) {
    this.output = output;
    this.epoch = epoch;
  }

  /**
   * Returns a proxy of a store component that checks before each read that this guard is open, and
   * after the read that this member still leads.
   */
  <T> T checked(Class<T> type, T part) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              // Registering a listener is not a read.
              boolean read = method.getReturnType() != Registration.class;
              try {
                if (read) {
                  checkOpen();
                }
                Object result = method.invoke(part, arguments);
                if (read) {
                  checkCurrent(result);
                }
                return result;
              } catch (InvocationTargetException e) {
                throw e.getTargetException();
              }
            }));
  }

  void close() {
    closed = true;
  }

  boolean isClosed() {
    return closed;
  }

  /** Whether this guard is open, and this member is certain to lead in the guard's epoch. */
  boolean isCurrent() {
    return !closed && output.stalenessInEpoch(epoch).isEmpty();
  }

  void checkOpen() {
    if (closed) {
      throw new StorageException.Closed();
    }
  }

  /**
   * Checks that no other member can have changed the data up to this moment. A stale result is
   * closed, because it may pin segments.
   */
  private void checkCurrent(@Nullable Object result) {
    Optional<StorageException> staleness = output.stalenessInEpoch(epoch);
    if (staleness.isPresent()) {
      if (result instanceof MessageBatch batch) {
        batch.close();
      }
      throw staleness.get();
    }
  }
}
