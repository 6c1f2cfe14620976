package io.escrowmq.spi.protocol.jobs;

import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.Internal;
import java.util.List;
import java.util.stream.Stream;

/**
 * A named SQL script that the server runs.
 *
 * @param version starts at 1, and increases whenever the script or the owner changes
 * @param owner the user whose permissions the job has; empty without authentication
 * @param from where the job began to read, as requested: {@code oldest}, {@code now} or a time
 * @param fromMs that position in milliseconds since the epoch; 0 for the oldest message
 * @param formerInputs the topics from which earlier versions derived the job's state
 * @param formerOutputs the output topics of the job's previous topology, at the time when this
 *     version was applied
 */
@Internal
public record StoredJob(
    String name,
    long version,
    String script,
    String owner,
    long appliedAtMs,
    String from,
    long fromMs,
    JobPlan plan,
    List<String> formerInputs,
    List<String> formerOutputs,
    JobControl control) {

  /**
   * The prefix of a job's login name. The login cannot collide with a user's, because user names
   * cannot contain a slash.
   */
  public static final String LOGIN_PREFIX = "job/";

  /** The setting of a consumer group that names the job to which the group belongs. */
  public static final String GROUP_SETTING = "sqlJob";

  public StoredJob {
    formerInputs = List.copyOf(formerInputs);
    formerOutputs = List.copyOf(formerOutputs);
  }

  /** Returns the name under which the job logs in. */
  public String login() {
    return LOGIN_PREFIX + name;
  }

  /** Returns the permissions that the job needs. The job never has any others. */
  public List<Need> permissions() {
    return Stream.of(
            plan.groups(name).stream().map(it -> new Need(Resource.group(it), Action.SUB)),
            Stream.concat(plan.topicsRead().stream(), formerInputs.stream())
                .map(it -> new Need(Resource.topic(it), Action.SUB)),
            Stream.concat(plan.topicsWritten().stream(), formerOutputs.stream())
                .map(it -> new Need(Resource.topic(it), Action.PUB)))
        .flatMap(needs -> needs)
        .distinct()
        .toList();
  }

  /** Returns a copy with another stopped, paused or failed state. */
  public StoredJob withControl(JobControl changed) {
    return new StoredJob(
        name,
        version,
        script,
        owner,
        appliedAtMs,
        from,
        fromMs,
        plan,
        formerInputs,
        formerOutputs,
        changed);
  }

  /** Returns a copy whose plan has other deliveries. */
  public StoredJob withDeliveries(List<JobDelivery> changed) {
    return new StoredJob(
        name,
        version,
        script,
        owner,
        appliedAtMs,
        from,
        fromMs,
        plan.withDeliveries(changed),
        formerInputs,
        formerOutputs,
        control);
  }
}
