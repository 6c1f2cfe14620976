package io.escrowmq.server.rest;

import io.escrowmq.archive.ArchiveAdmin;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.jobs.JobSupervisor;
import io.escrowmq.server.overview.BrokerInspection;
import io.escrowmq.server.overview.Overview;
import io.escrowmq.server.tls.CertificateWatcher;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Reports the broker's condition and the actions that are needed. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/overview")
record OverviewController(
    BrokerResolver brokers,
    NodeLifecycle lifecycle,
    CertificateWatcher certificates,
    JobSupervisor jobs,
    TimeSource time) {

  /** Lists the conditions that need an operator's attention, most urgent first. */
  @GetMapping
  Overview overview() {
    Overview overview =
        BrokerInspection.of(
            brokers.current(),
            lifecycle.require().health(),
            certificates.states(),
            time.nowMs(),
            brokers.brokerNameIfSeveral(),
            brokers.archive().map(ArchiveAdmin::problems).orElse(List.of()));
    return BrokerInspection.withJobs(overview, brokers.current(), jobs, time.nowMs());
  }
}
