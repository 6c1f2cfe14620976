package io.escrowmq.protocol.net;

import io.netty.channel.Channel;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;

/**
 * Sizes the socket reads of one connection. By default Netty reads at most 64 KiB at once, which
 * splits nearly every frame of a producer that sends record batches. This allocator gives larger
 * buffers to a busy, authenticated connection. To bound the memory, the connection needs a permit
 * from a semaphore that all connections of the listener share. Confined to the connection's event
 * loop.
 */
public final class LargeReadAllocator extends DefaultMaxMessagesRecvByteBufAllocator {

  /** The number of a listener's connections that may use large reads at the same time. */
  public static final int MAX_CONNECTIONS = 32;

  static final int MAX_SMALL_BYTES = 64 * 1024;
  static final int MAX_LARGE_BYTES = 256 * 1024;

  private static final int MIN_BYTES = 512;
  private static final int INITIAL_BYTES = 2048;
  private static final int GROWTH_FACTOR = 4;

  /**
   * After reading this many bytes from one connection, the event loop serves its other connections.
   */
  private static final int MAX_BYTES_PER_READ_LOOP = 1024 * 1024;

  private static final int MAX_READS_PER_READ_LOOP = 16;

  private final Semaphore permits;
  private final BooleanSupplier authenticated;
  private int sizeBytes = INITIAL_BYTES;

  LargeReadAllocator(Semaphore permits, BooleanSupplier authenticated) {
    super(MAX_READS_PER_READ_LOOP);
    this.permits = permits;
    this.authenticated = authenticated;
  }

  /**
   * Installs an allocator on a connection that has not read yet.
   *
   * @param permits shared by the listener's connections, initially {@link #MAX_CONNECTIONS}
   */
  public static void install(Channel connection, Semaphore permits, BooleanSupplier authenticated) {
    LargeReadAllocator allocator =
        new LargeReadAllocator(permits, () -> connection.isOpen() && authenticated.getAsBoolean());
    connection.config().setRecvByteBufAllocator(allocator);
    var _ = connection.closeFuture().addListener(_ -> allocator.resize(MIN_BYTES));
  }

  @Override
  public ExtendedHandle newHandle() {
    return new SizingHandle();
  }

  /**
   * Sets the read size. The connection holds a permit exactly while that size exceeds {@link
   * #MAX_SMALL_BYTES}.
   */
  private void resize(int wantedBytes) {
    boolean large = sizeBytes > MAX_SMALL_BYTES;
    int bytes = Math.clamp(wantedBytes, MIN_BYTES, MAX_LARGE_BYTES);
    if (large && bytes <= MAX_SMALL_BYTES) {
      permits.release();
    } else if (!large && bytes > MAX_SMALL_BYTES) {
      bytes = authenticated.getAsBoolean() && permits.tryAcquire() ? bytes : MAX_SMALL_BYTES;
    }
    sizeBytes = bytes;
  }

  private final class SizingHandle extends MaxMessageHandle {

    @Override
    public int guess() {
      return sizeBytes;
    }

    @Override
    public void lastBytesRead(int bytes) {
      if (bytes >= sizeBytes) {
        resize(sizeBytes * GROWTH_FACTOR);
      }
      super.lastBytesRead(bytes);
    }

    @Override
    public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
      return totalBytesRead() < MAX_BYTES_PER_READ_LOOP && super.continueReading(maybeMoreData);
    }

    @Override
    public void readComplete() {
      if (totalBytesRead() < sizeBytes / GROWTH_FACTOR) {
        resize(sizeBytes / 2);
      }
    }
  }
}
