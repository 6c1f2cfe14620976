package io.escrowmq.rehearsal.site;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Stops the started processes in reverse order. Thread-safe, so that a shutdown hook can close it.
 */
public final class Cleanup implements AutoCloseable {
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private boolean closed;

  public synchronized <T extends AutoCloseable> T add(T resource) {
    resources.push(resource);
    if (closed) {
      close();
      throw new RehearsalFailure("The rehearsal was stopped.");
    }
    return resource;
  }

  @Override
  public synchronized void close() {
    closed = true;
    while (!resources.isEmpty()) {
      try {
        resources.pop().close();
      } catch (Exception e) {
        System.err.println("A part of the rehearsal could not be stopped: " + e);
      }
    }
  }
}
