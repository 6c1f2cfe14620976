package io.escrowmq.stream.coordinator;

/**
 * What one application may use of one broker.
 *
 * @param stateBytes keys and values of its state
 * @param stateRows rows of its state, timers included
 * @param applications how many a broker keeps
 */
public record StreamLimits(long stateBytes, long stateRows, int applications) {
  public static final StreamLimits DEFAULT = new StreamLimits(2L << 30, 20_000_000, 100);

  /** Messages and rows of state in one commit, and two for each task. */
  public static final int COMMIT_CHANGES = 4_000;

  /**
   * The same where the store takes large batches; they let a commit merge more changes of a key.
   */
  public static final int LARGE_COMMIT_CHANGES = 32_000;

  /** What a message counts for, besides its body and key: what the broker adds to it. */
  public static final int MESSAGE_BYTES = 384;

  /** Their bodies, keys and values. */
  public static final int COMMIT_BYTES = 8 << 20;

  /** The value of one row of state. */
  public static final int VALUE_BYTES = 256 << 10;

  /** Its key: what the application calls a key, and what the library adds. */
  public static final int ROW_KEY_BYTES = 900;

  /** Queues of all inputs on one broker. */
  public static final int SOURCE_TASKS = 1_024;

  /** Instances of one application. */
  public static final int MEMBERS = 1_024;

  public StreamLimits {
    if (stateBytes < 1 || stateRows < 1 || applications < 1) {
      throw new IllegalArgumentException("each limit of streams must be at least 1");
    }
  }

  /**
   * Refuses to let state grow beyond a limit. It may always shrink.
   *
   * @param now of all tasks on the broker
   */
  public void check(String application, StateSize now, StateSize growth) {
    if (growth.rows() > 0 && now.rows() + growth.rows() > stateRows) {
      throw beyond(application, now.rows() + growth.rows() + " rows", stateRows, "rows");
    }
    if (growth.bytes() > 0 && now.bytes() + growth.bytes() > stateBytes) {
      throw beyond(application, now.bytes() + growth.bytes() + " bytes", stateBytes, "size");
    }
  }

  private static StreamRefusal beyond(String application, String size, long limit, String setting) {
    return new StreamRefusal(
        "the state of application %s would have %s on this broker, and the limit is %s"
            .formatted(application, size, limit),
        "Raise escrowmq.streams.max-state-%s, or reset the application. Its events wait."
            .formatted(setting));
  }
}
