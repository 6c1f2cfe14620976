package io.escrowmq.server.jobs;

import static java.util.Objects.requireNonNull;

import io.escrowmq.job.protocol.JobDestination;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.settings.DestinationsFile;
import io.escrowmq.server.settings.DestinationsFile.NamedDestination;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.storage.TimeSource;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the destinations (web hooks and databases) to which SQL jobs may deliver results, and
 * checks whether a job's owner may use a destination. The destinations are reloaded from the file
 * {@code escrowmq.jobs.destinations-file}. If the file becomes invalid, its last valid content
 * stays in force. Thread-safe.
 */
public final class DestinationRegistry {
  private static final Logger log = LoggerFactory.getLogger(DestinationRegistry.class);
  private static final long RELOAD_INTERVAL_MS = 2_000;

  private final @Nullable Path file;
  private final TimeSource time;
  private Map<String, NamedDestination> destinations;
  private String error = "";
  private long readAtMs;

  DestinationRegistry(@Nullable Path file, TimeSource time) {
    this.file = file;
    this.time = time;
    this.destinations = file == null ? Map.of() : DestinationsFile.read(file);
    this.readAtMs = time.steadyMs();
  }

  /** Reloads the destinations file, and the secret files that it names. */
  public synchronized void reload() {
    readAtMs = time.steadyMs();
    try {
      destinations = file == null ? Map.of() : DestinationsFile.read(file);
      error = "";
    } catch (NodeStartException e) {
      String cause = e.why() + ". " + e.remedy();
      if (!cause.equals(error)) {
        log.warn("{} is invalid, so its previous content stays in force: {}", file, cause);
      }
      error = cause;
    }
  }

  private void reloadIfDue() {
    if (time.steadyMs() - readAtMs >= RELOAD_INTERVAL_MS) {
      reload();
    }
  }

  /** Returns why the destinations file is invalid; empty if the file is valid. */
  public synchronized Optional<String> error() {
    reloadIfDue();
    return Optional.of(error).filter(it -> !it.isEmpty());
  }

  /**
   * Returns the destination of each result table that the job delivers, by table name. Omits the
   * deliveries for which {@code refusal} returns a cause.
   */
  public synchronized Map<String, JobDestination> allowedFor(StoredJob job) {
    Map<String, JobDestination> allowed = new HashMap<>();
    for (JobDelivery delivery : job.plan().deliveries()) {
      if (refusal(job.owner(), delivery).isEmpty()) {
        allowed.put(
            delivery.table(), requireNonNull(destinations.get(delivery.destination())).target());
      }
    }
    return allowed;
  }

  /** Returns the cause and the remedy if a job of this owner may not make the delivery. */
  public synchronized Optional<String> refusal(String owner, JobDelivery delivery) {
    reloadIfDue();
    String name = delivery.destination();
    NamedDestination destination = destinations.get(name);
    if (destination == null) {
      return Optional.of(
          "there is no destination "
              + name
              + "; an administrator can add it to the file escrowmq.jobs.destinations-file"
              + (error.isEmpty() ? "" : ", which is invalid at the moment"));
    }
    if (!destination.users().contains("*") && !destination.users().contains(owner)) {
      return Optional.of(
          owner.isEmpty()
              ? "destination %1$s is restricted to certain users, but the job has no owner; enable authentication, or set %1$s.users=*"
                  .formatted(name)
              : "user %s may not use destination %2$s; an administrator can add the user to %2$s.users"
                  .formatted(owner, name));
    }
    return optionRefusal(destination, delivery);
  }

  private static Optional<String> optionRefusal(
      NamedDestination destination, JobDelivery delivery) {
    String name = delivery.destination();
    if (destination.target() instanceof JobDestination.Http) {
      return delivery.databaseTable().isEmpty()
          ? Optional.empty()
          : Optional.of(
              "destination " + name + " is not a database; remove the option 'table-name'");
    }
    if (!delivery.answers().isEmpty()) {
      return Optional.of("destination " + name + " is a database; remove the option 'answers'");
    }
    return destination.tables().contains(delivery.targetTable())
        ? Optional.empty()
        : Optional.of(
            "destination %1$s allows the tables %2$s, but not %3$s; set the option 'table-name', or have an administrator extend %1$s.sql.tables"
                .formatted(name, destination.tables(), delivery.targetTable()));
  }
}
