package io.escrowmq.streams.internal;

/**
 * A format that lets another thread decode an input topic's fetched messages before their task
 * processes them.
 */
public interface ReadAheadFormat<V> {

  /**
   * Decodes a body in advance, on another thread. The stream receives the returned value instead of
   * the result of {@code decode}. Must be thread-safe and have no side effects. If this method
   * throws, the stream receives the result of {@code decode}.
   */
  V decodeAhead(byte[] body);
}
