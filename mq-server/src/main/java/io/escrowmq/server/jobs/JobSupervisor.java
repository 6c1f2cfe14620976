package io.escrowmq.server.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.job.protocol.WorkerAssignment.AssignedJob;
import io.escrowmq.job.protocol.WorkerReport;
import io.escrowmq.node.RunningServer;
import io.escrowmq.server.DataDirectory;
import io.escrowmq.server.LocalBrokerAccess;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.jobs.JobControl;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Component;

/**
 * Polls this server's brokers for SQL jobs, and assigns the jobs to the worker process. Every
 * server with a broker runs an instance of every job. The brokers distribute a job's tasks among
 * those instances and fence former owners, as for any stream application. Thread-safe.
 */
@Component
public final class JobSupervisor implements SmartLifecycle {
  private static final Logger log = LoggerFactory.getLogger(JobSupervisor.class);
  private static final long POLL_INTERVAL_MS = 250;

  private final NodeLifecycle lifecycle;
  private final LocalBrokerAccess localAccess;
  private final DestinationRegistry destinations;
  private final PlannerClient planner;
  private final JobWorkerManager workers;
  private volatile @Nullable ScheduledExecutorService poller;

  JobSupervisor(
      NodeLifecycle lifecycle,
      LocalBrokerAccess localAccess,
      EscrowSettings settings,
      TimeSource time) {

    ChildLauncher launcher = new ChildLauncher(settings.jobs());
    this.lifecycle = lifecycle;
    this.localAccess = localAccess;
    this.destinations = new DestinationRegistry(settings.jobs().destinationsFile(), time);
    this.planner = new PlannerClient(launcher, time);
    this.workers =
        new JobWorkerManager(
            launcher, settings.dataDir().resolve(DataDirectory.JOB_TIME_SLICES), time, this::fail);
  }

  public PlannerClient planner() {
    return planner;
  }

  public DestinationRegistry destinations() {
    return destinations;
  }

  /** Returns how many times the worker process has exited unexpectedly. */
  public long workerExits() {
    return workers.exits();
  }

  /** Returns the status of a job's deliveries in this server's worker, by table. */
  public Map<String, WorkerReport.DeliveryReport> deliveryReports(String job) {
    return workers.report(job).map(WorkerReport.JobReport::deliveries).orElse(Map.of());
  }

  /** Whether this server's worker has an instance of the job, which may be starting or stopping. */
  public boolean hasInstance(String job) {
    ScheduledExecutorService running = poller;
    // The check runs on the poller's thread, between two polls, because a poll in progress may be
    // assigning the job.
    return running != null
        && CompletableFuture.supplyAsync(() -> workers.mayRun(job), running).join();
  }

  /**
   * Returns the job's status on a broker of this server; {@code checked} applies the caller's
   * permissions.
   */
  public JobStatus status(BrokerServices checked, StoredJob job) {
    String broker = checked.identity().name();

    BrokerServices unchecked =
        brokers().stream()
            .filter(it -> it.identity().name().equals(broker))
            .findFirst()
            .orElseThrow(() ->
                new BrokerException(
                    ErrorCode.NOT_SERVING,
                    "broker " + broker + " is no longer running on this server",
                    "Retry the request."));
    return new JobInspector(
            unchecked, destinations, job, text -> showError(checked.authority(), job, text))
        .status(
            workers.report(job.name()).filter(it -> it.version() == job.version()),
            workers.error());
  }

  /** Withholds an error from a caller who may not see the messages that the error can quote. */
  private static String showError(Authority caller, StoredJob job, String text) {
    List<String> topics =
        Stream.concat(job.plan().topicsRead().stream(), job.formerInputs().stream()).toList();
    return topics.stream()
        .filter(it ->
            !text.isEmpty()
                && !caller.allows(new Need(Resource.topic(it), Set.of(Action.SUB, Action.GET))))
        .findFirst()
        .map(it -> "(withheld: needs Sub or Get on Topic:" + it + ")")
        .orElseGet(() -> caller.bodies().showError(topics, text));
  }

  /**
   * Returns the status of each job on the broker that the caller may see; {@code broker} applies
   * the caller's permissions.
   */
  public List<JobStatus> statuses(BrokerServices broker) {
    return broker.operations().jobs().list().stream().map(job -> status(broker, job)).toList();
  }

  private List<BrokerServices> brokers() {
    return lifecycle.node().map(NodeLifecycle::brokers).orElse(List.of());
  }

  private void poll() {
    try {
      planner.closeIfIdle();
      workers.poll(lifecycle.node().map(this::runnableJobs).orElse(List.of()), POLL_INTERVAL_MS);
    } catch (RuntimeException e) {
      log.warn("supervising the SQL jobs failed and will be retried", e);
    }
  }

  /**
   * Returns the jobs to assign to the worker. A job runs only if it is active and has the same
   * version on all local brokers.
   */
  private List<AssignedJob> runnableJobs(RunningServer server) {
    List<BrokerServices> brokers = NodeLifecycle.brokers(server);
    List<AssignedJob> runnable = new ArrayList<>();
    for (StoredJob job :
        brokers.isEmpty() ? List.<StoredJob>of() : brokers.getFirst().operations().jobs().list()) {
      boolean active =
          brokers.stream()
              .allMatch(broker ->
                  broker
                      .operations()
                      .jobs()
                      .find(job.name())
                      .filter(it ->
                          it.version() == job.version() && it.control().equals(JobControl.ACTIVE))
                      .isPresent());
      Authority authority = brokers.getFirst().authority();
      Optional<String> secret =
          authority
              .principal(job.login())
              .map(it -> new String(it.sharedKey().getEncoded(), UTF_8));
      if (active && (secret.isPresent() || !authority.enforced())) {
        localAccess
            .of(server, secret.orElse(null))
            .ifPresent(
                access -> runnable.add(new AssignedJob(job, access, destinations.allowedFor(job))));
      }
    }
    return runnable;
  }

  private void fail(String job, String cause) {
    log.error("job {} has failed: {}", job, cause);
    brokers()
        .forEach(broker -> broker.operations().jobs().control(job, it -> it.withFailure(cause)));
  }

  @Override
  public void start() {
    ScheduledExecutorService started =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("job-supervisor").factory());
    Future<?> _ =
        started.scheduleWithFixedDelay(this::poll, 0, POLL_INTERVAL_MS, TimeUnit.MILLISECONDS);
    poller = started;
  }

  /**
   * Stops the child processes. Spring calls this method before it stops the node, because this bean
   * depends on {@link NodeLifecycle}.
   */
  @Override
  public void stop() {
    Optional.ofNullable(poller).ifPresent(ScheduledExecutorService::close);
    poller = null;
    planner.close();
    workers.close();
  }

  @Override
  public boolean isRunning() {
    return poller != null;
  }
}
