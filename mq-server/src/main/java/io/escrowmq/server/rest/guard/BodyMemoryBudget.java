package io.escrowmq.server.rest.guard;

import io.escrowmq.server.rest.ApiException;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.http.HttpStatus;

/**
 * Limits the total bytes of all request bodies that are being read. Parsing a body needs several
 * times its length, so all bodies together get only a small part of the heap. Thread-safe.
 */
final class BodyMemoryBudget {

  private final long maxBytes;
  private final AtomicLong reservedBytes = new AtomicLong();

  BodyMemoryBudget(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * Reserves more bytes. The reservation always succeeds if nothing else is reserved.
   *
   * @throws ApiException if too many bytes are already reserved
   */
  void reserve(long bytes) {
    long now = reservedBytes.addAndGet(bytes);
    if (now > maxBytes && now > bytes) {
      reservedBytes.addAndGet(-bytes);
      throw new ApiException(
          HttpStatus.TOO_MANY_REQUESTS,
          "OVERLOADED",
          "Too many large requests are being read at the moment",
          "Retry the request in a second.");
    }
  }

  void release(long bytes) {
    reservedBytes.addAndGet(-bytes);
  }

  long reservedBytes() {
    return reservedBytes.get();
  }
}
