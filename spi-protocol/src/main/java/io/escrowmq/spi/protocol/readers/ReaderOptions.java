package io.escrowmq.spi.protocol.readers;

/**
 * The order in which a pull or pop delivers, and the holder of its leases.
 *
 * @param maxPerKey the most leased messages of one key in a response, 1 to {@link #MAX_PER_KEY}.
 *     With more than one, the consumer must run them in order
 * @param id the consumer's id in its progress reports; empty if it sends none
 * @param leaseMs the duration of the leases that a pull creates, in milliseconds
 * @param leasedResponses the number of responses with leases that a reader that pulls has received
 */
public record ReaderOptions(
    KeyOrder order, int maxPerKey, String id, long leaseMs, long leasedResponses) {

  public static final int MAX_PER_KEY = 256;
  public static final int MAX_ID_LENGTH = 64;

  /** A consumer that ignores ordering keys. */
  public static final ReaderOptions NONE = new ReaderOptions(KeyOrder.NONE, 1, "", 0);

  /** A POP consumer that gets a key's next message when the previous one is finished. */
  public static final ReaderOptions BY_KEY = new ReaderOptions(KeyOrder.KEY, 1, "", 0);

  public ReaderOptions {
    maxPerKey = Math.clamp(maxPerKey, 1, MAX_PER_KEY);
  }

  public ReaderOptions(KeyOrder order, int maxPerKey, String id, long leaseMs) {
    this(order, maxPerKey, id, leaseMs, 0);
  }

  /** Whether the consumer sends progress reports. */
  public boolean reports() {
    return !id.isEmpty();
  }
}
