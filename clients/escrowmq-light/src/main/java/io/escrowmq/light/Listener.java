package io.escrowmq.light;

/**
 * Works on what a {@link Subscription} receives. Called by several threads at once.
 *
 * @param <T> a message, or a list of them
 */
@FunctionalInterface
public interface Listener<T> {

  /**
   * To return acknowledges; to throw has it delivered again later. It may also come again after a
   * crash or an outage, when the acknowledgement was lost.
   */
  void handle(T received) throws Exception;
}
