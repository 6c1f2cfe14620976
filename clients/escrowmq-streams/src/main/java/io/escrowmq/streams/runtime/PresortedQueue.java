package io.escrowmq.streams.runtime;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * A priority queue that takes constant time for elements that are added in order. Not thread-safe.
 */
final class PresortedQueue<E> {
  private final Comparator<E> order;
  private final Deque<E> ascending = new ArrayDeque<>();
  private final Queue<E> outOfOrder;

  PresortedQueue(Comparator<E> order) {
    this.order = order;
    this.outOfOrder = new PriorityQueue<>(order);
  }

  void add(E element) {
    (ascending.isEmpty() || order.compare(ascending.getLast(), element) <= 0
            ? ascending
            : outOfOrder)
        .add(element);
  }

  boolean isEmpty() {
    return ascending.isEmpty() && outOfOrder.isEmpty();
  }

  E element() {
    return withLowest().element();
  }

  E remove() {
    return withLowest().remove();
  }

  void clear() {
    ascending.clear();
    outOfOrder.clear();
  }

  private Queue<E> withLowest() {
    return outOfOrder.isEmpty()
            || (!ascending.isEmpty()
                && order.compare(ascending.element(), outOfOrder.element()) <= 0)
        ? ascending
        : outOfOrder;
  }
}
