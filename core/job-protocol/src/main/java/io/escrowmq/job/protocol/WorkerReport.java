package io.escrowmq.job.protocol;

import java.util.List;
import java.util.Map;

/**
 * The status of a worker, which the worker sends several times a second.
 *
 * @param assignmentNumber the number of the last assignment on which the worker has acted
 * @param jobs by name; includes the jobs that are still stopping
 */
public record WorkerReport(long assignmentNumber, Map<String, JobReport> jobs) {

  /**
   * The status of one job.
   *
   * @param error why the job makes no progress; otherwise empty
   * @param deliveries by table name
   * @param defects the causes for which the server would refuse to apply the job
   */
  public record JobReport(
      long version,
      boolean started,
      String error,
      Map<String, DeliveryReport> deliveries,
      List<String> defects) {}

  /**
   * The status of one delivery since the job's last start.
   *
   * @param rejected the messages that were skipped or became dead letters
   * @param error why the delivery of a queue is stalled; otherwise empty
   * @param errorSinceMs when the error began, in milliseconds since the epoch
   * @param blocked whether the destination rejects a particular message, so that retries will not
   *     help
   * @param lastRejection the last rejected message and the cause; otherwise empty
   */
  public record DeliveryReport(
      long delivered,
      long rejected,
      String error,
      long errorSinceMs,
      boolean blocked,
      String lastRejection) {
    public static final DeliveryReport NONE = new DeliveryReport(0, 0, "", 0, false, "");
  }
}
