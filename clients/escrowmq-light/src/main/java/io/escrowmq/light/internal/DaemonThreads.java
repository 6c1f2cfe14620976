package io.escrowmq.light.internal;

import java.util.concurrent.ThreadFactory;

/** Creates daemon threads with the name {@code escrowmq-PURPOSE}. */
public final class DaemonThreads {

  private DaemonThreads() {}

  public static ThreadFactory factory(String purpose) {
    return task -> {
      Thread thread = new Thread(task, "escrowmq-" + purpose);
      thread.setDaemon(true);
      return thread;
    };
  }

  /** Like {@link #factory}, for the threads that read, write and time a client's requests. */
  public static ThreadFactory ioFactory(String purpose) {
    return task -> new IoThread(task, "escrowmq-" + purpose);
  }

  /** Whether sends complete only while the calling thread runs, so that it must wait for none. */
  public static boolean isIoThread() {
    return Thread.currentThread() instanceof IoThread;
  }

  private static final class IoThread extends Thread {
    IoThread(Runnable task, String name) {
      super(task, name);
      setDaemon(true);
    }
  }

  /**
   * Runs a task on a new thread, and returns the thread. For tasks that are too rare for a pool.
   */
  public static Thread start(String purpose, Runnable task) {
    Thread thread = factory(purpose).newThread(task);
    thread.start();
    return thread;
  }
}
