package io.escrowmq.streams.internal;

/** A format of an input topic whose backlog another thread may decode in advance. */
public interface ReadAheadFormat<V> {

  /**
   * Decodes a body in advance, on another thread. The stream receives the returned value instead of
   * the result of {@code decode}. Must be thread-safe and have no side effects. If this method
   * throws, the stream receives the result of {@code decode}.
   */
  V decodeAhead(byte[] body);
}
