package io.escrowmq.protocol.net;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Limits the memory for partially received and unprocessed frames across all connections of this process. So that no peer can exhaust it, unauthenticated connections share one half, and one address gets at most half of the memory available to it. One frame always fits. Thread-safe.
 */
public final class FrameMemory {

  /**
   * Frames up to this size are not counted, because a connection uses that much memory anyway.
   */
  public static final int SMALL_BYTES = 4 * 1024;

  private final Pool all = new Pool();
  private final Pool strangers = new Pool();

  /**
   * The bytes reserved against a common limit.
   */
  private static final class Pool {
    private final Map<InetAddress, Long> byAddress = new HashMap<>();
    private long taken;

    boolean fits(InetAddress from, long bytes, long most) {
      long here = byAddress.getOrDefault(from, 0L);
      return (taken == 0 || taken + bytes <= most) && (here == 0 || here + bytes <= most / 2);
    }

    void add(InetAddress from, long bytes) {
      taken += bytes;
      if (byAddress.merge(from, bytes, Long::sum) == 0) {
        byAddress.remove(from);
      }
    }
  }

  /**
   * One listener's view of the memory, which tracks the reservations of that listener's connections. Thread-safe.
   */
  public final class Part {
    private final long most;
    private final AtomicLong held = new AtomicLong();

    private Part(long most) {
      this.most = most;
    }

    /**
     * Returns the bytes reserved for the incomplete frames of this listener.
     */
    public long heldBytes() {
      return held.get();
    }

    /**
     * Creates the reservation of a new connection.
     * @param known whether the connection has been authenticated
     */
    public Share share(InetAddress from, BooleanSupplier known) {
      return new Share(this, from, known);
    }
  }

  /**
   * The memory reserved by one connection or call. For one thread at a time.
   */
  public final class Share {
    private final Part part;
    private final InetAddress from;
    private final BooleanSupplier known;
    private long held;
    private boolean asStranger;

    private Share(Part part, InetAddress from, BooleanSupplier known) {
      this.part = part;
      this.from = from;
      this.known = known;
    }

    /**
     * Grows the reservation to at least the given size. Returns false, and changes nothing, if there is not enough memory.
     */
    public boolean hold(long bytes) {
      return bytes <= Math.max(held, SMALL_BYTES) || exchange(this, bytes);
    }

    /**
     * Shrinks the reservation to at most the given size.
     */
    public void keep(long bytes) {
      if (bytes < held) {
        boolean _ = exchange(this, bytes <= SMALL_BYTES ? 0 : bytes);
      }
    }

    /**
     * Releases the whole reservation.
     */
    public void free() {
      if (held > 0) {
        boolean _ = exchange(this, 0);
      }
    }

    private void add(long bytes) {
      all.add(from, bytes);
      if (asStranger) {
        strangers.add(from, bytes);
      }
      part.held.addAndGet(bytes);
    }
  }

  /**
   * Creates the view of a listener.
   * @param most the limit in bytes for all connections of the process together
   */
  public Part part(long most) {
    return new Part(most);
  }

  private synchronized boolean exchange(Share share, long bytes) {
    long before = share.held;
    boolean strangerBefore = share.asStranger;
    share.add(-before);
    share.asStranger = !share.known.getAsBoolean();
    long most = share.part.most;
    boolean fits =
        bytes <= before
            || (all.fits(share.from, bytes, most)
                && (!share.asStranger || strangers.fits(share.from, bytes, most / 2)));
    if (!fits) {
      share.asStranger = strangerBefore;
    }
    share.held = fits ? bytes : before;
    share.add(share.held);
    return fits;
  }
}
