package io.escrowmq.spi.protocol.tracing;

/** Receives the spans of a server. Thread-safe. Methods never block and never throw. */
public interface SpanRecorder {

  /** The recorder of a server that exports no spans. */
  SpanRecorder NONE =
      new SpanRecorder() {
        @Override
        public boolean isEnabled() {
          return false;
        }

        @Override
        public void record(MessageSpan span) {}
      };

  /**
   * Returns whether spans are wanted; the result never changes. Callers check this before they look
   * at a message, so that tracing costs nothing while it is off.
   */
  default boolean isEnabled() {
    return true;
  }

  /** Queues the span for export, or drops the span if too many are waiting. */
  void record(MessageSpan span);
}
