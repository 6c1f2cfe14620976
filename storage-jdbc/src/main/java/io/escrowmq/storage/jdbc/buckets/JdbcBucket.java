package io.escrowmq.storage.jdbc.buckets;

/**
 * A partition of the visible messages and their keys, in separate tables that retention drops as a
 * whole. It covers the positions from {@code first} (inclusive) to {@code end} (exclusive). Bucket
 * numbers are consecutive.
 */
public record JdbcBucket(int no, long first, long end) {

  /**
   * The number of positions that each bucket except the first covers; more than a bucket will ever
   * use.
   */
  static final long SPAN = 100_000_000_000L;

  public String messages() {
    return "mq_message_b" + no;
  }

  public String keys() {
    return "mq_message_key_b" + no;
  }

  public JdbcBucket next() {
    return new JdbcBucket(no + 1, end, end + SPAN);
  }

  public boolean contains(long position) {
    return position >= first && position < end;
  }

  /**
   * Whether the bucket receives no more messages once the store has assigned the given position.
   */
  boolean isSealed(long lastPosition) {
    return end <= lastPosition + 1;
  }
}
