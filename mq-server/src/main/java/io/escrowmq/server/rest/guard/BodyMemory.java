package io.escrowmq.server.rest.guard;

import io.escrowmq.server.rest.ApiException;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.http.HttpStatus;

/**
 * Limits the total bytes of all request bodies that are being read. Parsing a body needs several times its length, so all bodies together get only a small part of the heap. Thread-safe.
 */
final class BodyMemory {

  private final long most;
  private final AtomicLong taken = new AtomicLong();

  BodyMemory(long most) {
    this.most = most;
  }

  /**
   * Reserves more bytes. The reservation always succeeds if nothing else is reserved.
   * @throws ApiException if too many bytes are already reserved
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
