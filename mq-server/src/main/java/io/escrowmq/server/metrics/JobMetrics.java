package io.escrowmq.server.metrics;

import io.escrowmq.server.jobs.JobState;
import io.escrowmq.server.jobs.JobStatus;
import io.escrowmq.server.jobs.JobSupervisor;
import io.escrowmq.spi.protocol.BrokerServices;
import io.prometheus.metrics.model.snapshots.Labels;

/**
 * Collects the health and the delivery counts of SQL jobs. A job's throughput and lag are in the
 * metrics of stream applications and consumer groups.
 */
final class JobMetrics {
  private JobMetrics() {}

  static void add(BrokerServices broker, JobSupervisor supervisor, GaugeCollector gauges) {
    gauges.max("escrowmq_job_worker_exits_total", supervisor.workerExits());
    for (JobStatus job : supervisor.statuses(broker)) {
      // The label is called "name", because Prometheus uses the label "job" itself.
      Labels labels = Labels.of("name", job.name());
      gauges.max(
          "escrowmq_job_unhealthy",
          labels,
          job.state() == JobState.RUNNING || job.state() == JobState.STOPPED ? 0 : 1);
      gauges.add("escrowmq_job_unmatched_total", labels, job.unmatched());
      supervisor
          .deliveryReports(job.name())
          .forEach((table, report) -> {
            gauges.max(
                "escrowmq_job_delivered_total", labels.add("table", table), report.delivered());
            gauges.max(
                "escrowmq_job_rejected_total", labels.add("table", table), report.rejected());
          });
    }
  }
}
