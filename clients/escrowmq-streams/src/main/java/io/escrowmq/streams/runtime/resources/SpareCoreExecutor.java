package io.escrowmq.streams.runtime.resources;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs optional work of all task runners on daemon threads, and drops work if too much is waiting.
 */
final class SpareCoreExecutor {

  private static final int SPARE_CORES = Runtime.getRuntime().availableProcessors() - 1;
  private static final int MAX_THREADS = 4;
  private static final int MAX_WAITING_TASKS = 256;
  private static final long IDLE_TIMEOUT_SECONDS = 10;
  private static final ThreadPoolExecutor POOL = newPool();

  private SpareCoreExecutor() {}

  static void offer(Runnable work) {
    if (SPARE_CORES > 0) {
      POOL.execute(work);
    }
  }

  private static ThreadPoolExecutor newPool() {
    int threads = Math.max(1, Math.min(MAX_THREADS, SPARE_CORES));
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_TIMEOUT_SECONDS,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MAX_WAITING_TASKS),
            work -> {
              Thread thread = new Thread(work, "escrowmq-read-ahead");
              thread.setDaemon(true);
              return thread;
            },
            new ThreadPoolExecutor.DiscardPolicy());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}
