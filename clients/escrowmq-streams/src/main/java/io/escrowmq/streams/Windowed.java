package io.escrowmq.streams;

/** Events by their keys and windows. The state of a window is deleted when it closes. */
public sealed interface Windowed<K, V> extends Aggregates<Window<K>, V> permits WindowedNode {
  /** Has one result for each window, when it closes; otherwise there is one at each change. */
  Windowed<K, V> whenClosed();

  /** Sends events that no open window takes to this topic; otherwise they are only counted. */
  Windowed<K, V> late(String topic);
}
