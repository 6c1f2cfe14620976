package io.escrowmq.server.overview;

import io.escrowmq.server.jobs.JobState;
import io.escrowmq.server.jobs.JobStatus;
import io.escrowmq.server.jobs.JobSupervisor;
import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.spi.protocol.BrokerServices;
import java.time.Duration;

/**
 * Reports the problems of SQL jobs. A job runs as a stream application, so {@link StreamProblem}
 * reports its lag, its late rows and its stopped tasks.
 */
record JobInspection(BrokerInspection inspection, long nowMs) {
  private static final Duration TOLERATED_OUTAGE = Duration.ofMinutes(1);

  void inspect(BrokerServices broker, JobSupervisor supervisor) {
    supervisor
        .destinations()
        .error()
        .ifPresent(cause ->
            inspection.add(
                Code.DESTINATIONS_FILE_UNUSABLE,
                "The destinations file is invalid, so its previous content stays in force: "
                    + cause,
                new DetailsLink("sql", "sql list")));
    supervisor.statuses(broker).stream()
        .filter(job -> job.state() != JobState.STOPPED)
        .forEach(this::inspect);
  }

  private void inspect(JobStatus job) {
    DetailsLink link = DetailsLink.job(job.name());
    if (job.error() != null && job.state() != JobState.PARKED) {
      inspection.add(
          Code.JOB_UNHEALTHY,
          null,
          job.name(),
          null,
          "Job " + job.name() + " is not running: " + job.error(),
          link);
    }
    if (!job.defects().isEmpty()) {
      inspection.add(
          Code.JOB_DEFECT,
          null,
          job.name(),
          null,
          "Job " + job.name() + " can give wrong results: " + String.join(". ", job.defects()),
          link);
    }
    for (JobStatus.DeliveryStatus delivery : job.deliveries()) {
      Long sinceMs =
          delivery.errorSince() == null ? null : (Long) delivery.errorSince().toEpochMilli();
      if (delivery.error() != null
          && (sinceMs == null || nowMs - sinceMs >= TOLERATED_OUTAGE.toMillis())) {
        inspection.add(
            FindingDraft.of(Code.JOB_UNHEALTHY, link)
                .subject(job.name())
                .qualifier(delivery.table())
                .count(delivery.lag())
                .since(sinceMs)
                .text(
                    "Job "
                        + job.name()
                        + " cannot deliver table "
                        + delivery.table()
                        + ": "
                        + delivery.error()));
      }
    }
  }
}
