package io.escrowmq.job.protocol;

import io.escrowmq.spi.protocol.jobs.StoredJob;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * All jobs that a worker must run. After every change, the server sends a new assignment with an
 * incremented {@code number}.
 */
public record WorkerAssignment(long number, List<AssignedJob> jobs) {

  /**
   * One job. The worker restarts the job if any field of this record changes.
   *
   * @param destinations by table name; lacks the tables whose destination the job may not use
   */
  public record AssignedJob(
      StoredJob job, BrokerAccess access, Map<String, JobDestination> destinations) {}

  /**
   * The address and credentials with which a job connects to the brokers.
   *
   * @param certificateFile the server's certificate chain; null to connect without TLS
   * @param authorities further issuers of the other servers' certificates, as DER in Base64
   * @param secret the secret of the job's login; null without authentication
   */
  public record BrokerAccess(
      String nameServer,
      @Nullable String certificateFile,
      List<String> authorities,
      @Nullable String secret) {
    @Override
    public String toString() {
      return nameServer;
    }
  }
}
