package io.escrowmq.spi.protocol;

/**
 * Identifies one of a protocol's listeners by its index and by the broker that it serves. If a
 * server appears to clients as several brokers, each broker has its own listener.
 *
 * @param number the index of the listener within the protocol; the first listener answers route
 *     lookups
 * @param broker the index of the broker that the listener serves; negative if the listener only
 *     answers route lookups
 * @param anyPort whether the listener's regular port was found to be in use
 */
public record ListenerPlace(int number, int broker, boolean anyPort) {

  /** The only listener, or the listener of the first broker. */
  public static final ListenerPlace FIRST = new ListenerPlace(0, 0, false);

  /** The name server listener of a cluster, which only answers route lookups. */
  public static final ListenerPlace FRONT = new ListenerPlace(0, -1, false);

  /**
   * Returns the port for this listener.
   *
   * @param configured the port configured for the first listener; 0 for any free port
   * @param taken the number of consecutive ports, starting at {@code configured}, that the
   *     listeners before this one use
   */
  public int port(int configured, int taken) {
    return anyPort || configured == 0 ? 0 : configured + taken;
  }
}
