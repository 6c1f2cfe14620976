package io.escrowmq.server.overview;

import io.escrowmq.archive.ArchiveAdmin;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.node.NodeHealth;
import io.escrowmq.node.RunningServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.jobs.JobSupervisor;
import io.escrowmq.server.outbox.RelaySupervisor;
import io.escrowmq.server.tls.CertificateWatcher;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.Optional;
import org.springframework.stereotype.Component;

/** Builds a broker's overview from the state of the broker and of this server. */
@Component
public final class OverviewService {

  private final NodeLifecycle lifecycle;
  private final CertificateWatcher certificates;
  private final JobSupervisor jobs;
  private final RelaySupervisor relays;
  private final LoginOutages logins;
  private final TimeSource time;

  OverviewService(
      NodeLifecycle lifecycle,
      CertificateWatcher certificates,
      JobSupervisor jobs,
      RelaySupervisor relays,
      LoginOutages logins,
      TimeSource time) {
    this.lifecycle = lifecycle;
    this.certificates = certificates;
    this.jobs = jobs;
    this.relays = relays;
    this.logins = logins;
    this.time = time;
  }

  /**
   * Inspects a broker of this server. Blocks.
   *
   * @param nameInCommands the value of {@code --broker} in suggested commands; empty to omit the
   *     option
   */
  public Overview inspect(BrokerServices broker, Optional<String> nameInCommands) {
    return run(broker, nameInCommands).overview();
  }

  /** Like {@link #inspect}, for the acknowledgement of a finding. */
  public BrokerFindings findings(BrokerServices broker, Optional<String> nameInCommands) {
    return run(broker, nameInCommands).findings();
  }

  private BrokerInspection run(BrokerServices broker, Optional<String> nameInCommands) {
    RunningServer server = lifecycle.require();
    ArchiveAdmin archive = server.archives().get(broker.identity().name());
    NodeHealth health = server.health();
    BrokerInspection inspection =
        BrokerInspection.run(
            broker,
            health,
            certificates.states(),
            time.nowMs(),
            nameInCommands,
            archive == null ? List.of() : archive.problems());
    inspectServer(server, broker, inspection);
    if (server instanceof ClusterServer cluster) {
      PlacementInspection.run(
          cluster.placement().problems(), cluster::brokerOf, health, inspection.findings());
    }
    if (server.settings().broker().disposable()) {
      inspection.findings().omit(Finding.Code::isOrdinaryInDevelopment);
    }
    return inspection;
  }

  private void inspectServer(
      RunningServer server, BrokerServices broker, BrokerInspection inspection) {
    new JobInspection(inspection, time.nowMs()).inspect(broker, jobs);
    OutboxInspection.runForServer(relays.stalls(), inspection);
    OutboxInspection.reportRoutines(relays.outdatedRoutines(), inspection);
    logins.outages().forEach(new AccessInspection(inspection)::outage);
    server
        .pendingSchemaChange(broker.identity().name())
        .ifPresent(change ->
            inspection.add(
                Finding.Code.STORE_INDEXES_OUTDATED,
                change.describe(),
                new DetailsLink("cluster", "status")));
  }
}
