package io.escrowmq.light.internal;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadFactory;

/** Creates and recognizes the threads that call listeners. Thread-safe. */
public final class ListenerThreadFactory implements ThreadFactory {
  private static final ThreadLocal<Boolean> IS_LISTENER = new ThreadLocal<>();

  private final String group;
  private final ThreadFactory threads;
  private final ClassLoader application = Thread.currentThread().getContextClassLoader();

  public ListenerThreadFactory(String group, ThreadFactory threads) {
    this.group = group;
    this.threads = threads;
  }

  /** Whether the calling thread calls listeners. */
  public static boolean isListenerThread() {
    return IS_LISTENER.get() != null;
  }

  @Override
  public Thread newThread(Runnable task) {
    Thread thread =
        threads.newThread(() -> {
          IS_LISTENER.set(true);
          task.run();
        });
    thread.setName("escrowmq-listener-" + group);
    thread.setContextClassLoader(application);
    return thread;
  }

  /** Keeps the JVM running until the latch opens, which virtual threads cannot do. */
  public static void keepJvmAlive(CountDownLatch stop) {
    Thread thread =
        ListenerOptions.PLATFORM_THREADS.newThread(() -> {
          try {
            stop.await();
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
    thread.setName("escrowmq-keep-alive");
    thread.start();
  }
}
