package io.escrowmq.server.rest.groups;

import io.escrowmq.broker.members.Outage;
import java.time.Instant;

/**
 * The failure of a dependency for which a group's consumers wait.
 *
 * @param since the start of the wait
 * @param exceptionClass empty if the caller may not read the group's dead letters
 * @param exceptionMessage masked like the exception of a dead letter
 */
record DependencyOutage(Instant since, String exceptionClass, String exceptionMessage) {

  static DependencyOutage of(Outage outage) {
    return new DependencyOutage(
        outage.since(), outage.failure().exceptionClass(), outage.failure().exceptionMessage());
  }
}
