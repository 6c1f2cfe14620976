package io.escrowmq.storage.jdbc.cost;

import java.util.List;
import java.util.Map;

/** Runs all SQL statements of one component. */
public interface Workload {

  /** Creates and fills the tables in the run's empty schema, and measures the component's work. */
  void run(CostRun run) throws Exception;

  /** Returns the folders with the component's Java sources, relative to the project's root. */
  List<String> sources();

  /**
   * Returns the statements that the workload does not run on PostgreSQL, with the reason. A key is
   * the start of a statement as a failure prints it, {@code Class: sql}.
   */
  Map<String, String> notExercised();
}
