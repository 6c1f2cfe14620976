package io.escrowmq.server.rest.servers;

import io.escrowmq.server.overview.Overview;
import io.escrowmq.server.overview.OverviewService;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.spi.protocol.security.Role;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Reports the broker's condition and the actions that are needed. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/overview")
record OverviewController(BrokerResolver brokers, OverviewService overviews) {

  /** Lists the conditions that need an operator's attention, most urgent first. */
  @GetMapping
  @MergedBy(OverviewMerge.class)
  Overview overview() {
    return overviews.inspect(brokers.current(), brokers.brokerNameIfSeveral());
  }
}
