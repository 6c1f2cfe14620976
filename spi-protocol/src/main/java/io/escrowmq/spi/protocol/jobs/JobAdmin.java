package io.escrowmq.spi.protocol.jobs;

import io.escrowmq.spi.storage.Internal;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The stored SQL jobs of one broker. Thread-safe. Reads are served from memory; changes block, and
 * write an audit record in the same batch.
 */
@Internal
public interface JobAdmin {
  /** The maximum number of jobs of a broker. */
  int MAX_JOBS = 50;

  /** Lists the jobs in name order. */
  List<StoredJob> list();

  /** Returns the job with this name. */
  Optional<StoredJob> find(String name);

  /** Throws if {@link #put} would reject the job. Changes nothing. */
  void validate(StoredJob job);

  /** Creates or replaces a job. */
  void put(StoredJob job);

  /**
   * Applies {@code change} to a job's stopped, paused and failed state. Does nothing if the job
   * does not exist.
   */
  void control(String name, UnaryOperator<JobControl> change);

  /**
   * Throws if the caller may not delete the job. Otherwise pauses the job, so that its state can be
   * deleted.
   */
  void prepareRemoval(String name);

  /** Deletes a job's row. Does nothing if the job does not exist. */
  void remove(String name);
}
