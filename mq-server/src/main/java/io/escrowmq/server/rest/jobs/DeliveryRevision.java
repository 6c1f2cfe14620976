package io.escrowmq.server.rest.jobs;

import io.escrowmq.job.protocol.JobDestination;
import io.escrowmq.job.protocol.PlannerRequest;
import io.escrowmq.job.protocol.PlannerResponse;
import io.escrowmq.server.jobs.DestinationRegistry;
import io.escrowmq.server.jobs.PlannerClient.PlannerSession;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Carries the declarations of a job's delivered tables over to the job's next version. Writes
 * nothing.
 */
final class DeliveryRevision {
  private final JobRevision revision;
  private final DestinationRegistry destinations;
  private final boolean mayRefuse;

  /**
   * Creates the revision.
   *
   * @param mayRefuse false if all brokers have already accepted the change; a result that has
   *     become ambiguous since then blocks its queue
   */
  DeliveryRevision(JobRevision revision, DestinationRegistry destinations, boolean mayRefuse) {
    this.revision = revision;
    this.destinations = destinations;
    this.mayRefuse = mayRefuse;
  }

  /**
   * Returns the job with the declarations of its deliveries, or throws if a database cannot take a
   * delivery's rows.
   */
  StoredJob plan(StoredJob job, PlannerSession planner) {
    if (mayRefuse) {
      checkReplacedDeliveries(job);
    }
    Map<String, JobDestination> allowed = destinations.allowedFor(job);
    return job.withDeliveries(
        job.plan().deliveries().stream()
            .map(it -> plan(job, it, allowed.get(it.table()), planner))
            .toList());
  }

  /**
   * Throws if a new delivery takes over a database table, which would then lack the results that
   * wait for the former delivery.
   */
  void checkReplacedDeliveries(StoredJob job) {
    List<JobDelivery> stored =
        revision.continued().map(it -> it.plan().deliveries()).orElse(List.of());
    List<JobDelivery> kept =
        job.plan().deliveries().stream()
            .flatMap(it -> revision.continuedDelivery(job.plan(), it).stream())
            .toList();
    Map<String, JobDestination> allowed = destinations.allowedFor(job);
    for (JobDelivery old : stored) {
      boolean replaced =
          !kept.contains(old)
              && job.plan().deliveries().stream()
                  .filter(it ->
                      allowed.get(it.table()) instanceof JobDestination.Jdbc
                          && revision.continuedDelivery(job.plan(), it).isEmpty())
                  .anyMatch(it ->
                      it.destination().equals(old.destination())
                          && it.targetTable().equals(old.targetTable()));
      if (replaced && waitingSinceMs(job, old) != Long.MAX_VALUE) {
        throw ApiException.conflict(
            "JOB_STATE_INCOMPATIBLE",
            "The undelivered results of table "
                + old.table()
                + " would never reach "
                + old.targetTable(),
            "Keep the name and the topic of the table, or apply the change when its results have been delivered.");
      }
    }
  }

  private JobDelivery plan(
      StoredJob job,
      JobDelivery delivery,
      @Nullable JobDestination destination,
      PlannerSession planner) {
    boolean continued = revision.continuedDelivery(job.plan(), delivery).isPresent();
    String storedScript = revision.before().map(StoredJob::script).orElse(null);
    // An unchanged script is not checked, so that an interrupted change can be completed while the
    // database is down.
    boolean changed = !job.script().equals(storedScript);
    if (continued && !changed) {
      return delivery;
    }
    long waitingSinceMs = continued ? waitingSinceMs(job, delivery) : Long.MAX_VALUE;
    JobDelivery planned =
        delivery.withDeclarations(
            planner
                .call(
                    new PlannerRequest.PlanDelivery(
                        job.name(),
                        job.script(),
                        continued ? storedScript : null,
                        delivery,
                        job.appliedAtMs(),
                        waitingSinceMs,
                        mayRefuse && destination instanceof JobDestination.Jdbc),
                    PlannerResponse.DeliveryPlanned.class)
                .declarations());
    if (needsCheck(delivery, changed) && destination instanceof JobDestination.Jdbc database) {
      // Waiting results must not prevent a change that leaves their delivery as it is, such as one
      // of 'on-error'.
      boolean same = revision.continuedDelivery(job.plan(), delivery).equals(Optional.of(planned));
      planner.call(
          new PlannerRequest.CheckDatabase(
              job.name(), job.script(), planned, database, same ? Long.MAX_VALUE : waitingSinceMs),
          PlannerResponse.Done.class);
    }
    return planned;
  }

  /** With its first declarations, a delivery stops at a lossy column that was only a defect. */
  private boolean needsCheck(JobDelivery delivery, boolean scriptChanged) {
    boolean neverChecked =
        revision.before().stream()
            .flatMap(it -> it.plan().deliveries().stream())
            .anyMatch(it -> it.table().equals(delivery.table()) && it.declarations().isEmpty());
    return mayRefuse && (scriptChanged || neverChecked);
  }

  private long waitingSinceMs(StoredJob job, JobDelivery delivery) {
    BrokerServices broker = revision.broker();
    return broker
        .operations()
        .groups()
        .progress()
        .places(delivery.group(job.name()), Set.of(delivery.topic()))
        .entrySet()
        .stream()
        .filter(it -> it.getValue().behind() > 0)
        .flatMap(it -> broker.offsets().look(it.getKey(), it.getValue().offset(), 1).stream())
        .mapToLong(it -> Math.min(it.storeTimeMs(), job.appliedAtMs()))
        .min()
        .orElse(Long.MAX_VALUE);
  }
}
