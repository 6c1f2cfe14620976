package io.escrowmq.server.rest.jobs;

import static java.util.Objects.requireNonNullElse;

import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.streams.LateTopics;
import io.escrowmq.job.protocol.PlannedChange;
import io.escrowmq.job.protocol.PlannerRequest;
import io.escrowmq.job.protocol.PlannerResponse;
import io.escrowmq.server.jobs.JobSupervisor;
import io.escrowmq.server.jobs.PlannerClient.PlannerSession;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.scope.ContentVersion;
import io.escrowmq.server.rest.scope.ScopeResolver;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.jobs.JobAdmin;
import io.escrowmq.spi.protocol.jobs.JobControl;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.BodyAccess;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.streams.StreamDesk;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.stream.coordinator.LateEvents;
import io.escrowmq.stream.coordinator.TaskRow;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Applies and deletes jobs on the current request's broker, one change at a time. A change that
 * needs several writes pauses the job first, so an interrupted change is visible and can be
 * repeated.
 */
@Component
final class JobChangeService {
  private static final Pattern JOB_NAME = Pattern.compile("[A-Za-z0-9_-]{1,48}");
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(25);
  private static final Duration START_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final int SAMPLE_SIZE = 100;

  private final BrokerResolver brokers;
  private final ScopeResolver scopes;
  private final RestCaller caller;
  private final JobSupervisor supervisor;
  private final TimeSource time;

  JobChangeService(
      BrokerResolver brokers,
      ScopeResolver scopes,
      RestCaller caller,
      JobSupervisor supervisor,
      TimeSource time) {
    this.time = time;
    this.brokers = brokers;
    this.scopes = scopes;
    this.caller = caller;
    this.supervisor = supervisor;
  }

  /**
   * Applies a script.
   *
   * @param expected the most unfinished messages that the change may lose; null for none
   * @param step the one step of a change on several brokers to run; null to make the whole change
   *     on this broker
   */
  synchronized JobChangeResult apply(
      String name,
      JobChange change,
      @Nullable Long expected,
      @Nullable ChangeStep step,
      AgreedJobVersion agreed) {
    BrokerServices broker = brokers.unchecked();
    Optional<StoredJob> before = broker.operations().jobs().find(name);
    brokers
        .current()
        .authority()
        .require(new Need(Resource.group(name), Set.of(Action.CREATE, Action.UPDATE)));
    if (!JOB_NAME.matcher(name).matches()) {
      throw ApiException.invalid(
          "'" + name + "' is not a valid name for a job", "Use 1 to 48 letters, digits, _ and -.");
    }
    if (!change.previews() && (step == ChangeStep.PAUSE || step == ChangeStep.RESUME)) {
      ContentVersion.require(change.contentVersion(), JobVersions.of(before), "Job " + name);
      jobs().control(name, it -> it.withPaused(step == ChangeStep.PAUSE));
      return new JobChangeResult(
          name,
          agreed.number(),
          true,
          false,
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          0,
          0,
          List.of(),
          List.of(),
          JobVersions.of(before));
    }
    JobRevision revision = new JobRevision(broker, before, change);
    DeliveryRevision deliveries =
        new DeliveryRevision(revision, supervisor.destinations(), step == null);
    StoredJob job;
    JobChangeResult result;
    try (PlannerSession planner = supervisor.planner().open()) {
      PlannerRequest compile =
          new PlannerRequest.Compile(
              planner.id(),
              name,
              ScriptText.normalize(change.script()),
              revision.continued().orElse(null));
      PlannerResponse.Compiled compiled = planner.call(compile, PlannerResponse.Compiled.class);
      job = revision.next(name, owner(change), compiled.plan(), agreed, time.nowMs());
      validate(revision, job, compiled.change());
      job = deliveries.plan(job, planner);
      // The declarations have made the job larger.
      jobs().validate(job);
      sampleInputs(broker, job, planner);
      result = revision.describe(job, planner.call(compile, PlannerResponse.Compiled.class));
    }
    if (result.applied() && result.changed()) {
      ContentVersion.require(change.contentVersion(), JobVersions.of(before), "Job " + name);
      JobLoss.requireAccepted(expected, result.unfinished(), name);
      store(revision, deliveries, job, expected, step != null);
    }
    return result;
  }

  private void sampleInputs(BrokerServices broker, StoredJob job, PlannerSession planner) {
    // Warnings may quote the sample, and a masked sample would cause false warnings.
    BodyAccess bodies = brokers.current().authority().bodies();
    new TopicSampler(
            List.of(request -> SamplePage.read(broker, Caller.NOBODY, request, time.nowMs())),
            job.plan().topicsRead().stream()
                .filter(Predicate.not(job.plan().outputs()::contains))
                .filter(it -> !bodies.restricts(List.of(it)))
                .toList(),
            SAMPLE_SIZE)
        .copyTo(planner);
  }

  private String owner(JobChange change) {
    if (change.owner() != null && !brokers.current().authority().enforced()) {
      throw ApiException.invalid(
          "A job cannot have an owner, because this server does not authenticate users",
          "Omit the owner (--as), or set escrowmq.security.enabled=true.");
    }
    return requireNonNullElse(change.owner(), caller.current().userName());
  }

  private void validate(JobRevision revision, StoredJob job, PlannedChange planned) {
    jobs().validate(job);
    JobRequirements requirements = new JobRequirements(revision.broker(), job);
    requirements.checkPermissions(caller.current());
    requirements.checkTopics(
        scopes::topicExists,
        brokers.lifecycle().require().settings().broker().topics().autoCreate());
    new JobGroups(revision.broker(), job.name(), revision.before()).checkAvailable(job);
    revision.checkCompatible(job, planned);
    requirements.checkDestinations(supervisor.destinations());
    awaitRemovals(revision, job);
  }

  /** Keeps a new step from getting a removed step's state, which a starting job soon deletes. */
  private void awaitRemovals(JobRevision revision, StoredJob job) {
    boolean active =
        revision.before().filter(it -> it.control().equals(JobControl.ACTIVE)).isPresent();
    long deadlineMs = time.steadyMs() + START_TIMEOUT.toMillis();
    List<String> steps = revision.stepsWithRemovedState(job);
    while (!steps.isEmpty()) {
      if (!active || time.steadyMs() > deadlineMs) {
        throw ApiException.conflict(
            "JOB_STATE_INCOMPATIBLE",
            "Job %s still has the state of %s, because the job has not run since that state was removed from its script"
                .formatted(job.name(), String.join(", ", steps)),
            "Start the job, which deletes that state, and apply again. Or give the view or output another name, or apply with --reset.");
      }
      time.sleep(POLL_INTERVAL);
      steps = revision.stepsWithRemovedState(job);
    }
  }

  private void store(
      JobRevision revision,
      DeliveryRevision deliveries,
      StoredJob job,
      @Nullable Long expected,
      boolean staysPaused) {
    BrokerServices broker = revision.broker();
    JobGroups groups = new JobGroups(broker, job.name(), revision.before());
    boolean reset = revision.change().resets();
    createOutputTopics(job);
    if (revision.before().isPresent()) {
      jobs().control(job.name(), it -> it.withPaused(true));
      awaitStopped(broker, job.name());
      try {
        // The job may have written further results before it stopped.
        deliveries.checkReplacedDeliveries(job);
        JobLoss.requireAccepted(expected, revision.unfinished(job), job.name());
      } catch (ApiException e) {
        jobs()
            .control(
                job.name(),
                it -> it.withPaused(revision.before().orElseThrow().control().paused()));
        throw e;
      }
      if (reset) {
        boolean _ = broker.operations().streamAdmin().reset(job.name());
      }
    }
    groups.deleteAllExcept(job.plan().groups(job.name()));
    groups.create(
        scopes.uncheckedForCreation(),
        job,
        delivery -> revision.continuedDelivery(job.plan(), delivery).isEmpty());
    boolean stopped =
        broker
            .operations()
            .jobs()
            .find(job.name())
            .filter(it -> it.control().stopped())
            .isPresent();
    jobs().put(job.withControl(new JobControl(stopped, staysPaused, "")));
    retryParkedTasks(job.name());
  }

  /**
   * Retries the tasks of an existing job that have stopped at a failing message. The user's
   * permission to change the job must already have been checked.
   */
  void retryParkedTasks(String name) {
    StreamDesk streams = brokers.unchecked().operations().streamAdmin();
    // After a rewind, only an operator may let the job repeat its results.
    boolean restored =
        streams.find(name).stream()
            .flatMap(it -> it.tasks().stream())
            .flatMap(it -> it.row().stop().stream())
            .anyMatch(TaskRow.Stop::isAtStoreRewind);
    if (!restored) {
      var _ = streams.resume(name, "", false);
    }
  }

  /**
   * Creates the job's missing output topics, so that consumers can subscribe before the worker has
   * started. The job has been validated, so a topic other than that of the late rows can be missing
   * only if auto-creation is on.
   */
  private void createOutputTopics(StoredJob job) {
    int queues = brokers.lifecycle().require().settings().broker().topics().queues();
    job.plan().topicsWritten().stream()
        .filter(topic -> !scopes.topicExists(topic) && !topic.equals(SagaDesk.TOPIC))
        .forEach(topic ->
            scopes
                .uncheckedForCreation()
                .change(
                    ConfigurationEdit.createIfAbsent(
                        topic.equals(LateEvents.topicOf(job.name()))
                            ? LateTopics.configOf(job.name(), queues)
                            : TopicConfig.of(topic, queues))));
  }

  /** Pauses a job for its deletion, if the precondition holds between two changes. */
  synchronized void prepareDeletion(String name, Runnable precondition) {
    precondition.run();
    jobs().prepareRemoval(name);
  }

  /** Deletes a job for which the caller has called {@link #prepareDeletion}. */
  synchronized void delete(StoredJob job) {
    BrokerServices broker = brokers.unchecked();
    awaitStopped(broker, job.name());
    if (!job.plan().inputs().isEmpty()) {
      boolean _ = broker.operations().streamAdmin().reset(job.name());
    }
    new JobGroups(broker, job.name(), Optional.of(job)).deleteAllExcept(List.of());
    jobs().remove(job.name());
  }

  private void awaitStopped(BrokerServices broker, String name) {
    long deadlineMs = time.steadyMs() + STOP_TIMEOUT.toMillis();
    while (supervisor.hasInstance(name)
        || broker
            .operations()
            .streamAdmin()
            .find(name)
            .filter(it -> !it.instances().isEmpty())
            .isPresent()) {
      if (time.steadyMs() > deadlineMs) {
        throw ApiException.unavailable(
            "JOB_STOPPING",
            "Job " + name + " is still stopping",
            "Repeat the request; the job stays paused until then.");
      }
      time.sleep(POLL_INTERVAL);
    }
  }

  private JobAdmin jobs() {
    return brokers.current().operations().jobs();
  }
}
