package io.escrowmq.streams.runtime.resources;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The time slices and the memory that the task runners of several applications share. Thread-safe.
 */
public final class ResourcePool {

  private final Semaphore slices;
  private final long stateBytes;
  private final long fetchBytes;
  private final Consumer<String> sliceStarted;
  private final Consumer<String> sliceEnded;
  private final List<Member> members = new CopyOnWriteArrayList<>();

  /** Creates the pool. The listeners receive the name of an application. */
  public ResourcePool(
      int cores, long memoryBytes, Consumer<String> sliceStarted, Consumer<String> sliceEnded) {
    this.slices = new Semaphore(cores, true);
    // A fifth of the memory is for prefetched events, and another fifth for pending commits, which
    // can be as large. The rest is for state.
    this.fetchBytes = memoryBytes / 5;
    this.stateBytes = memoryBytes - 2 * fetchBytes;
    this.sliceStarted = sliceStarted;
    this.sliceEnded = sliceEnded;
  }

  /** Adds a task runner. */
  public ResourceShare join(String application) {
    Member member = new Member(application);
    members.add(member);
    return member;
  }

  private final class Member implements ResourceShare {
    private final String application;
    private volatile long cachedBytes;
    private volatile boolean hasLag;
    private boolean hasSlice;

    Member(String application) {
      this.application = application;
    }

    @Override
    public <T> T compute(Supplier<T> computation) {
      try {
        startSlice();
        return computation.get();
      } finally {
        endSlice();
      }
    }

    @Override
    public <T> T await(Supplier<T> request) {
      boolean resumes = hasSlice;
      endSlice();
      try {
        return request.get();
      } finally {
        if (resumes) {
          startSlice();
        }
      }
    }

    @Override
    public void offload(Runnable work) {
      if (slices.availablePermits() > 0) {
        SpareCoreExecutor.offer(() -> runInFreeSlice(work));
      }
    }

    private void runInFreeSlice(Runnable work) {
      if (!slices.hasQueuedThreads() && slices.tryAcquire()) {
        try {
          work.run();
        } finally {
          slices.release();
        }
      }
    }

    private void startSlice() {
      try {
        slices.acquire();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted while waiting for a time slice", e);
      }
      hasSlice = true;
      sliceStarted.accept(application);
    }

    private void endSlice() {
      if (hasSlice) {
        hasSlice = false;
        try {
          sliceEnded.accept(application);
        } finally {
          slices.release();
        }
      }
    }

    /**
     * Each task runner that caches state may use an equal share of the state memory, or all memory
     * that the other task runners leave unused if that is more.
     */
    @Override
    public long stateLimitBytes(long usedBytes) {
      long ofOthers = 0;
      int withState = 1;
      for (Member other : members) {
        if (other != this && other.cachedBytes > 0) {
          ofOthers += other.cachedBytes;
          withState++;
        }
      }
      long limit = Math.max(stateBytes / withState, stateBytes - ofOthers);
      cachedBytes = Math.min(usedBytes, limit);
      return limit;
    }

    @Override
    public void lagging(boolean lagging) {
      hasLag = lagging;
    }

    /**
     * The task runners that have a backlog divide the fetch memory among themselves. A task runner
     * without a backlog gets only the memory divided by the number of all task runners, because all
     * of them may get a backlog at once.
     */
    @Override
    public int fetchLimitBytes(int brokers) {
      long sharing = hasLag ? members.stream().filter(it -> it.hasLag).count() : members.size();
      return (int) Math.min(MAX_FETCH_BYTES, fetchBytes / Math.max(1, sharing * brokers));
    }

    @Override
    public void close() {
      members.remove(this);
    }
  }
}
