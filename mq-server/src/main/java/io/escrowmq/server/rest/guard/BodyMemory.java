package io.escrowmq.server.rest.guard;

import io.escrowmq.server.rest.ApiException;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.http.HttpStatus;

/**
 * Bytes of the bodies that are being read, of all requests together. A body needs several times its
 * length until it is understood, so all may have a small part of the memory. Thread-safe.
 */
final class BodyMemory {

  private final long most;
  private final AtomicLong taken = new AtomicLong();

  BodyMemory(long most) {
    this.most = most;
  }

  /**
   * Takes so much more; the first who takes anything always may.
   *
   * @throws ApiException if too much is being read already
   */
  void take(long bytes) {
    long now = taken.addAndGet(bytes);
    if (now > most && now > bytes) {
      taken.addAndGet(-bytes);
      throw new ApiException(
          HttpStatus.TOO_MANY_REQUESTS,
          "OVERLOADED",
          "Too many large requests are being read at the moment",
          "Repeat the request in a second.");
    }
  }

  void giveBack(long bytes) {
    taken.addAndGet(-bytes);
  }

  long taken() {
    return taken.get();
  }
}
