package io.escrowmq.streams;

/** Events grouped by key and window. A window's state is deleted when the window closes. */
public sealed interface Windowed<K, V> extends Aggregates<Window<K>, V> permits WindowedNode {
  /**
   * Emits one result per window, when the window closes. By default, a result is emitted on every
   * change.
   */
  Windowed<K, V> whenClosed();

  /**
   * Sends events that belong to no open window to this topic. By default, they are only counted.
   */
  Windowed<K, V> late(String topic);
}
