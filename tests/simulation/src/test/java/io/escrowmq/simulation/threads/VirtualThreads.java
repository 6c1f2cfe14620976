package io.escrowmq.simulation.threads;

import java.lang.reflect.Constructor;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/** The simulation's two dependencies on the JDK's implementation of virtual threads. */
final class VirtualThreads {
  private static final Constructor<?> BUILDER = builderConstructor();

  private VirtualThreads() {}

  /**
   * Returns a builder whose threads, and the virtual threads that they start, run on the executor.
   */
  static Thread.Builder.OfVirtual on(Executor scheduler) {
    try {
      return (Thread.Builder.OfVirtual) BUILDER.newInstance(scheduler);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot create a builder of virtual threads", e);
    }
  }

  /**
   * Waits until every thread whose monitor was released has been submitted to its executor. One
   * thread of the JVM does that in unordered batches, so the second of two markers follows them
   * all.
   */
  static void awaitUnblocker() {
    for (int marker = 0; marker < 2; marker++) {
      Queue<Runnable> slices = new ConcurrentLinkedQueue<>();
      Semaphore submissions = new Semaphore(0);
      Thread.Builder builder =
          on(slice -> {
            slices.add(slice);
            submissions.release();
          });
      Object monitor = new Object();
      // The first thread yields with the monitor, so that the second blocks and must be unblocked.
      @SuppressWarnings("ThreadPriorityCheck") // this method is the scheduler
      Runnable contender =
          () -> {
            synchronized (monitor) {
              Thread.yield();
            }
          };
      builder.start(contender);
      Thread second = builder.start(contender);
      while (second.isAlive()) {
        submissions.acquireUninterruptibly();
        slices.remove().run();
      }
    }
  }

  /** JDK 25 has no public way to choose a scheduler; its own tests use this constructor. */
  private static Constructor<?> builderConstructor() {
    try {
      Constructor<?> constructor =
          Thread.ofVirtual().getClass().getDeclaredConstructor(Executor.class);
      if (!constructor.trySetAccessible()) {
        throw new IllegalStateException(
            "the simulation needs the JVM option --add-opens=java.base/java.lang=ALL-UNNAMED");
      }
      return constructor;
    } catch (NoSuchMethodException e) {
      throw new LinkageError("this JDK has no custom schedulers for virtual threads", e);
    }
  }
}
