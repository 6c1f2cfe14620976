package io.escrowmq.protocol.net;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Limits the memory for partially received and unprocessed frames across all connections of this
 * process. Thread-safe.
 *
 * <p>Two further limits keep a single peer from exhausting the memory: unauthenticated connections
 * together get at most half of the total, and one address gets at most half of each limit. A limit
 * does not apply to a frame if nothing else counts against that limit, so that one large frame can
 * always be received.
 */
public final class FrameMemory {

  /** Frames up to this size are not counted, because a connection uses that much memory anyway. */
  public static final int SMALL_BYTES = 4 * 1024;

  private final Pool all = new Pool();
  private final Pool unauthenticated = new Pool();

  /** The bytes that a set of connections has reserved, in total and by peer address. */
  private static final class Pool {
    private final Map<InetAddress, Long> byAddress = new HashMap<>();
    private long taken;

    boolean fits(InetAddress from, long bytes, long maxBytes) {
      long here = byAddress.getOrDefault(from, 0L);
      return (taken == 0 || taken + bytes <= maxBytes)
          && (here == 0 || here + bytes <= maxBytes / 2);
    }

    void add(InetAddress from, long bytes) {
      taken += bytes;
      if (byAddress.merge(from, bytes, Long::sum) == 0) {
        byAddress.remove(from);
      }
    }
  }

  /**
   * One listener's view of the memory, which tracks the reservations of that listener's
   * connections. Thread-safe.
   */
  public final class ListenerView {
    private final long maxBytes;
    private final AtomicLong held = new AtomicLong();

    private ListenerView(long maxBytes) {
      this.maxBytes = maxBytes;
    }

    /** Returns the bytes reserved for the incomplete frames of this listener. */
    public long heldBytes() {
      return held.get();
    }

    /**
     * Creates the reservation of a new connection.
     *
     * @param authenticated whether the connection has been authenticated
     */
    public Reservation newReservation(InetAddress from, BooleanSupplier authenticated) {
      return new Reservation(this, from, authenticated);
    }
  }

  /** The memory reserved by one connection or call. For one thread at a time. */
  public final class Reservation {
    private final ListenerView view;
    private final InetAddress from;
    private final BooleanSupplier authenticated;
    private long held;
    private boolean countedAsUnauthenticated;

    private Reservation(ListenerView view, InetAddress from, BooleanSupplier authenticated) {
      this.view = view;
      this.from = from;
      this.authenticated = authenticated;
    }

    /**
     * Grows the reservation to at least the given size. Returns false, and changes nothing, if
     * there is not enough memory.
     */
    public boolean reserve(long bytes) {
      return bytes <= Math.max(held, SMALL_BYTES) || resize(this, bytes);
    }

    /** Shrinks the reservation to at most the given size. */
    public void shrinkTo(long bytes) {
      if (bytes < held) {
        boolean _ = resize(this, bytes <= SMALL_BYTES ? 0 : bytes);
      }
    }

    /** Releases the whole reservation. */
    public void free() {
      if (held > 0) {
        boolean _ = resize(this, 0);
      }
    }

    private void add(long bytes) {
      all.add(from, bytes);
      if (countedAsUnauthenticated) {
        unauthenticated.add(from, bytes);
      }
      view.held.addAndGet(bytes);
    }
  }

  /**
   * Creates the view of a listener.
   *
   * @param maxBytes the limit in bytes for all connections of the process together
   */
  public ListenerView viewWithLimit(long maxBytes) {
    return new ListenerView(maxBytes);
  }

  private synchronized boolean resize(Reservation reservation, long bytes) {
    long before = reservation.held;
    boolean wasUnauthenticated = reservation.countedAsUnauthenticated;
    reservation.add(-before);
    reservation.countedAsUnauthenticated = !reservation.authenticated.getAsBoolean();
    long maxBytes = reservation.view.maxBytes;
    boolean fits =
        bytes <= before
            || (all.fits(reservation.from, bytes, maxBytes)
                && (!reservation.countedAsUnauthenticated
                    || unauthenticated.fits(reservation.from, bytes, maxBytes / 2)));
    if (!fits) {
      reservation.countedAsUnauthenticated = wasUnauthenticated;
    }
    reservation.held = fits ? bytes : before;
    reservation.add(reservation.held);
    return fits;
  }
}
