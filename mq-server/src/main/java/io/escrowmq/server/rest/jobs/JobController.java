package io.escrowmq.server.rest.jobs;

import io.escrowmq.server.jobs.JobStatus;
import io.escrowmq.server.jobs.JobSupervisor;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.ForApplications;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.forwarding.UsesPlanner;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Manages SQL jobs. The permissions are those on the group with the job's name. */
@RestController
@ForApplications
@AnsweredBy(AnsweredBy.RouteTarget.EACH_BROKER)
@RequestMapping("/api/v1/jobs")
record JobController(
    BrokerResolver brokers, RestCaller caller, JobSupervisor supervisor, JobChangeService changes) {

  /** SQL jobs, sorted by name. */
  record JobList(List<JobStatus> jobs) {}

  /** Lists the SQL jobs that the caller may view. */
  @GetMapping
  @MergedBy(JobMerges.ListMerge.class)
  JobList list() {
    return new JobList(supervisor.statuses(brokers.current()));
  }

  /** Returns an SQL job with its script, state and deliveries. */
  @GetMapping("/{name}")
  @MergedBy(JobMerges.StatusMerge.class)
  JobStatus show(@PathVariable String name) {
    return supervisor.status(brokers.current(), require(name));
  }

  /**
   * Creates or changes an SQL job. A change that does not fit the job's state is rejected, unless
   * the request resets the job. The parameters {@code step}, {@code version} and {@code epochs} are
   * for requests between servers.
   */
  @PutMapping("/{name}")
  @MergedBy(JobMerges.ApplyMerge.class)
  @UsesPlanner
  JobChangeResult apply(
      @PathVariable String name,
      @RequestBody JobChange change,
      @RequestParam(required = false) @Nullable ChangeStep step,
      @RequestParam(defaultValue = "0") int version,
      @RequestParam(required = false) @Nullable String epochs) {
    caller.recordReason(change.reason());
    return changes.apply(name, change, step, AgreedJobVersion.parse(version, epochs));
  }

  /** Stops an SQL job, which keeps its state and positions. */
  @PostMapping("/{name}/stop")
  @MergedBy(JobMerges.StatusMerge.class)
  JobStatus stop(
      @PathVariable String name, @RequestParam(required = false) @Nullable String reason) {
    return setStopped(name, true, reason);
  }

  /** Starts an SQL job that is stopped or has failed, and retries its parked tasks. */
  @PostMapping("/{name}/start")
  @MergedBy(JobMerges.StatusMerge.class)
  JobStatus start(
      @PathVariable String name, @RequestParam(required = false) @Nullable String reason) {
    return setStopped(name, false, reason);
  }

  /**
   * Deletes an SQL job with its state, its consumer groups and their dead letters. Its topics are
   * kept. The parameter {@code step} is for requests between servers.
   */
  @DeleteMapping("/{name}")
  @MergedBy(JobMerges.DeleteMerge.class)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void delete(
      @PathVariable String name,
      @RequestParam(required = false) @Nullable ChangeStep step,
      @RequestParam(required = false) @Nullable String reason) {
    caller.recordReason(reason);
    brokers.current().operations().jobs().prepareRemoval(name);
    StoredJob job = require(name);
    if (step != ChangeStep.PAUSE) {
      changes.delete(job);
    }
  }

  private JobStatus setStopped(String name, boolean stopped, @Nullable String reason) {
    caller.recordReason(reason);
    brokers.current().operations().jobs().control(name, it -> it.withStopped(stopped));
    if (!stopped) {
      changes.retryParkedTasks(require(name).name());
    }
    return show(name);
  }

  private StoredJob require(String name) {
    return brokers
        .current()
        .operations()
        .jobs()
        .find(name)
        .orElseThrow(() ->
            ApiException.notFound(
                "JOB_NOT_FOUND", "There is no job " + name, "List the jobs with './mq sql list'."));
  }
}
